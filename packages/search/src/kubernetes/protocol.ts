// Which failures of an API server a search tries, and for whom.
import { ClusterError } from '@corral/kit';
import { casesOf, isOfTest, rolesOf } from '@corral/witness/kubernetes';
import type { KubernetesSeen, Roles } from '@corral/witness/kubernetes';
import type { Attempt } from '../runs/attempt.js';
import type { Protocol } from '../runs/protocol.js';
import { screenOf } from './screen.js';

/** `operator` is a part of the names of its callers; without it, watches tell. */
export function kubernetesProtocol({
  operator,
}: {
  readonly operator: string | undefined;
}): Protocol {
  const rolesIn = (plain: readonly Attempt[]): Roles => {
    const usesDirect = plain.some((run) => run.usesDirect === true);
    return rolesOf(plain.flatMap(seenIn), { usesDirect, word: operator });
  };
  return {
    name: 'kubernetes',
    run: 'corral run --kubernetes',
    runsTestsAlone: false,
    choose(plain, vocabulary) {
      const roles = rolesIn(plain);
      const { shared, ...cases } = casesOf(plain.map(seenIn), vocabulary, roles);
      return {
        ...cases,
        said: [...listOf('operator', roles.operators), ...listOf('never fails', roles.others)],
        spares: (request) => isOfTest(roles, request as KubernetesSeen),
        screen: screenOf(shared),
      };
    },
    unasked: (plain) => noOperator(rolesIn(plain), operator),
  };
}

function seenIn({ seen }: Attempt): readonly KubernetesSeen[] {
  return seen as readonly KubernetesSeen[];
}

function listOf(what: string, callers: readonly string[]): readonly string[] {
  return callers.map((caller) => `${what}: ${caller}`);
}

function noOperator({ operators, others }: Roles, word: string | undefined): ClusterError {
  const asked = [...operators, ...others].map((caller) => `\n  ${caller}`).join('');
  if (asked === '') {
    return new ClusterError(
      'E_FAILED',
      'the command passed, and no operator asked the API server',
      {
        remedies: ['make your operator take its server from KUBECONFIG, or from envtest'],
      },
    );
  }
  if (word !== undefined && operators.length === 0) {
    return new ClusterError(
      'E_USAGE',
      `--operator ${word}: nobody with that word asked. These did:${asked}`,
    );
  }
  const message = `the command passed, and no operator was at work: nobody watches and writes. These asked:${asked}`;
  return new ClusterError('E_FAILED', message, {
    remedies: [
      'start the manager in your tests: one that calls Reconcile by itself gets each error, and nobody tries again',
      '--operator WORD names an operator that does not watch',
    ],
  });
}
