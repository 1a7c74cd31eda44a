// The published applications and recipes that `npx nx trial-published` tests. Each has an ordinary
// test in a directory under e2e/corpus/published.
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import type { Trial } from '../programs/trial.js';

export type PublishedProgram = {
  /** The name of the program's directory. */
  readonly name: string;
  /**
   * The Debian packages that the test needs, with the program's own package first. An empty list
   * means that the program under test is the npm package `etcd3`.
   */
  readonly debianPackages: readonly string[];
  /**
   * The faults that reliably break the program, in the format of `corral try --only`. An empty list
   * means that the program must survive all faults.
   */
  readonly breakingFaults: readonly string[];
};

const goPackages = ['golang-etcd-server-dev', 'golang-go'];

export const publishedPrograms: readonly PublishedProgram[] = [
  {
    name: 'patroni',
    debianPackages: ['patroni', 'postgresql'],
    breakingFaults: [
      'Txn: if /service/shop/initialize does not exist: put /service/shop/initialize#1=answer-lost',
    ],
  },
  {
    name: 'go-mutex',
    debianPackages: goPackages,
    breakingFaults: ['Get all below report/#1=lease-expired'],
  },
  {
    name: 'go-election',
    debianPackages: goPackages,
    breakingFaults: ['Get all below printer/#1=lease-expired'],
  },
  {
    name: 'go-queue',
    debianPackages: goPackages,
    breakingFaults: [
      'Txn: if orders/* does not exist: put orders/*#1=answer-lost',
      'Txn: if orders/* is unchanged: delete orders/*#1=answer-lost',
    ],
  },
  {
    name: 'node-lock',
    debianPackages: [],
    breakingFaults: [],
  },
  {
    name: 'node-election',
    debianPackages: [],
    breakingFaults: [
      'Watch election/printer/{lease}: delete election/printer/{lease}#1=watch-compacted',
    ],
  },
  {
    name: 'python-lock',
    debianPackages: ['python3-etcd3'],
    breakingFaults: [
      'Txn: if /locks/report does not exist: put /locks/report; else get /locks/report#1=lease-expired',
    ],
  },
  {
    name: 'tooz-lock',
    debianPackages: ['python3-tooz'],
    breakingFaults: [
      'PUT /v2/keys/cmVwb3J0 if it does not exist#1=answer-lost',
      'PUT /v2/keys/cmVwb3J0 if it does not exist#1=refused',
      'DELETE /v2/keys/cmVwb3J0 if it is unchanged#1=answer-lost',
    ],
  },
];

/**
 * Lists the known faults that no longer break the program or, if it should survive all faults, its
 * new findings.
 */
export function findDeviations(
  { breakingFaults }: Pick<PublishedProgram, 'breakingFaults'>,
  { findingIds, survived }: Pick<Trial, 'findingIds' | 'survived'>,
): readonly string[] {
  const notReproduced = breakingFaults.filter((id) => !findingIds.includes(id));
  if (breakingFaults.length > 0) return notReproduced.map((id) => `no longer ${id}`);
  return survived === 0 ? ['it survived nothing'] : findingIds.map((id) => `now ${id}`);
}

export function checkInstallation({
  debianPackages,
}: PublishedProgram): { readonly version: string } | { readonly missing: string } {
  if (debianPackages.length === 0) {
    const file = new URL('../../../../node_modules/etcd3/package.json', import.meta.url);
    const { version } = JSON.parse(readFileSync(file, 'utf8')) as { readonly version: string };
    return { version: `etcd3 ${version}` };
  }
  const versions = debianPackages.map((name) => {
    const args = ['-W', '-f', '${db:Status-Status} ${Version}', name];
    const { error, stdout } = spawnSync('dpkg-query', args, { encoding: 'utf8' });
    return error === undefined ? /^installed (.+)$/.exec(stdout)?.[1] : undefined;
  });
  const missing = debianPackages.filter((_, index) => versions[index] === undefined);
  return missing.length > 0
    ? { missing: missing.join(' ') }
    : { version: `${debianPackages[0] ?? ''} ${versions[0] ?? ''}` };
}
