// Injects a `corrupt` fault, which damages one file on each of its nodes. If a node has no file that can be
// damaged, the error explains why.
import { ClusterError, errorMessage, seededPrng, shellQuote } from '@corral/kit';
import type { Fault } from '@corral/check';
import { describeDamage, getAffectedNodes } from '@corral/check/faults';
import type { FileDamage } from '@corral/check/faults';
import { formatList } from '../../model/events/describe-fault.js';
import type { ReachFacts } from '../../model/reach/reach.js';
import type { CorruptionObstacle } from '../../model/runtime/machine-faults.js';
import type { NodeHandle } from '../../model/runtime/runtime.js';
import { nameFlag } from '../../model/status/missing-nodes.js';
import { createUnavailableError } from './fault-availability.js';
import { throwAll, waitForAll } from './fault-errors.js';

type SeededFault = Extract<Fault, { readonly kind: 'corrupt' }> & { readonly seed: number };

export class Corruption {
  readonly #spec: SeededFault;
  readonly #facts: ReachFacts;
  readonly #getHandle: (node: string) => NodeHandle;
  readonly #damage = new Map<string, FileDamage>();
  readonly #errors: ClusterError[] = [];

  constructor(spec: SeededFault, facts: ReachFacts, getHandle: (node: string) => NodeHandle) {
    this.#spec = spec;
    this.#facts = facts;
    this.#getHandle = getHandle;
  }

  /** The damage so far, in the order of the fault's nodes. */
  get damage(): readonly FileDamage[] {
    return getAffectedNodes(this.#spec).flatMap((node) => this.#damage.get(node) ?? []);
  }

  /** Throws ClusterError E_FAULT_UNAVAILABLE unless every node has a file to damage. Changes nothing. */
  requireFiles(): Promise<void> {
    const searches = getAffectedNodes(this.#spec).map(async (node) => {
      const { machine } = this.#getHandle(node);
      const obstacle = await machine
        ?.findCorruptionObstacle?.(this.#spec.files)
        .catch((cause: unknown) => {
          throw createFailure(node, cause);
        });
      if (obstacle !== undefined) throw this.#explain(node, obstacle);
    });
    return waitForAll(searches);
  }

  /**
   * Kills `node` and damages one of its files. Rejects only if the node could not be killed, so that the
   * caller knows which nodes to start again. `throwIfIncomplete` reports all other errors. Each node gets its
   * own seed, so that identical files on different nodes get different damage.
   */
  async killAndDamage(node: string): Promise<void> {
    const { files, mode = 'flip' } = this.#spec;
    const seed = seededPrng(this.#spec.seed)
      .fork(node)
      .below(2 ** 31);
    const handle = this.#getHandle(node);
    try {
      const result = (await handle.machine?.corrupt?.({ files, mode, seed })) ?? 'not-mounted';
      if (typeof result === 'string') {
        // Reuse only the message, and report E_FAILED. The code E_FAULT_UNAVAILABLE would tell the caller
        // that the node was not touched, although it was killed.
        const { message } = this.#explain(node, result);
        this.#errors.push(
          new ClusterError('E_FAILED', `killed ${node}, but damaged no file: ${message}`),
        );
      } else this.#damage.set(node, { node, path: result.path, mode, offset: result.offset });
    } catch (cause) {
      const failure = createFailure(node, cause);
      this.#errors.push(failure);
      // If the kill fails too, throw both errors, because the first one may name a damaged file.
      await handle.kill().catch((killError: unknown) => throwAll([failure, killError]));
    }
  }

  /**
   * Throws if the fault failed on any node. The error names the damage on the other nodes, because no
   * rollback repairs it.
   */
  throwIfIncomplete(): void {
    if (this.#errors.length === 0) return;
    const notes = this.damage.map((entry) => `the fault has already ${describeDamage(entry)}`);
    throwAll([...notes.map((note) => new ClusterError('E_FAILED', note)), ...this.#errors]);
  }

  #explain(node: string, obstacle: CorruptionObstacle): ClusterError {
    const spec = this.#spec;
    const flag = nameFlag(this.#facts.name);
    switch (obstacle) {
      case 'not-mounted':
        return createUnavailableError(
          spec,
          `the disks of ${node} are not mounted, because it is down or still booting`,
          [`corral node start ${node}${flag}`],
        );
      case 'failed-disk':
        return createUnavailableError(spec, `a disk fault has shut down the disks of ${node}`, [
          `corral fault heal ${node}${flag}`,
        ]);
      case 'old-image':
        return createUnavailableError(
          spec,
          `${node} runs the image of an older release of Corral`,
          [`corral upgrade${flag}`],
        );
      case 'no-match': {
        const disks = this.#facts.nodes.find(({ name }) => name === node)?.coverage?.disks ?? [];
        const condition = spec.files === undefined ? '' : ` that matches ${spec.files}`;
        return createUnavailableError(
          spec,
          `${node} has no non-empty regular file in ${formatList(disks)}${condition}`,
          [
            'wait until your service has written its files',
            `use a glob that matches the whole path of a file, such as ${shellQuote(`${disks[0]}/**`)}`,
          ],
        );
      }
      default:
        return obstacle satisfies never;
    }
  }
}

function createFailure(node: string, cause: unknown): ClusterError {
  const message = `cannot corrupt a file of ${node}: ${errorMessage(cause)}`;
  return new ClusterError('E_FAILED', message, { cause, details: { node } });
}
