// Kills a run before each of its changes to the file system, and applies the file again.
import { lstatSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, vi } from 'vitest';
import { applyPlan } from '../../src/apply/apply.js';
import { rootTarget } from '../../src/apply/root-target.js';
import { planBody } from '../support/cloud-config.js';
import { dumpTree, readFileIn, temporaryDir, writeFileIn } from '../support/temporary-dir.js';

const run = vi.hoisted(() => ({ changesLeft: Infinity }));

// A killed process cannot clean up, so all changes after the first failed one fail too.
vi.mock('node:fs', async (importOriginal) => {
  const fs = await importOriginal<Record<string, (...args: unknown[]) => unknown>>();
  const names = ['chmod', 'chown', 'mkdir', 'rename', 'rm', 'symlink', 'writeFile'];
  const changes = names.map((name) => {
    const change = (...args: unknown[]): unknown => {
      run.changesLeft -= 1;
      if (run.changesLeft < 0) throw new Error('killed');
      return fs[`${name}Sync`]?.(...args);
    };
    return [`${name}Sync`, change] as const;
  });
  return { ...fs, ...Object.fromEntries(changes) };
});

const config = `users:
  - {name: alice, passwd: HASH, groups: [sudo, docker], ssh_authorized_keys: [key]}
write_files:
  - {path: /etc/app/secret, owner: alice, permissions: 0640, content: secret}
coreos:
  units:
    - {name: a.service, enable: true, content: "[Install]\\nWantedBy=multi-user.target"}
    - {name: b.service, mask: true}
`;

/** Returns false if the run was killed, which happens after `changeCount` changes. */
async function apply(root: string, body: string, changeCount = Infinity): Promise<boolean> {
  const target = rootTarget({ root });
  run.changesLeft = changeCount;
  await applyPlan(planBody(body), target, { onFailure: () => undefined });
  const isComplete = run.changesLeft >= 0;
  run.changesLeft = Infinity;
  return isComplete;
}

/** Returns the contents of the files, and the mode and owner of each path. Omits temporary files. */
function describeTree(root: string): readonly string[] {
  const attributes = readdirSync(root, { recursive: true, encoding: 'utf8' }).map((path) => {
    const { mode, uid, gid } = lstatSync(join(root, path));
    return `${path} ${mode.toString(8)} ${uid}:${gid}`;
  });
  return [...dumpTree(root).split('== '), ...attributes.sort()].filter(
    (entry) => !entry.includes('cloudinit-temp'),
  );
}

it('completes a run that was killed at any point', async () => {
  using reference = temporaryDir();
  await apply(reference.path, config);

  for (let changeCount = 0; ; changeCount += 1) {
    using dir = temporaryDir();
    if (await apply(dir.path, config, changeCount)) {
      expect(changeCount).toBeGreaterThan(0);
      return;
    }
    await apply(dir.path, config);

    expect(describeTree(dir.path), `killed after ${changeCount} changes`).toEqual(
      describeTree(reference.path),
    );
  }
});

it('does not authorize the keys in the temporary file of a killed run', async () => {
  using dir = temporaryDir();
  writeFileIn(dir.path, 'home/core/.ssh/authorized_keys.d/cloudinit-temp1-1', 'revoked\n');

  await apply(dir.path, 'ssh_authorized_keys: [current]\n');

  expect(readFileIn(dir.path, 'home/core/.ssh/authorized_keys')).toBe('current\n');
});
