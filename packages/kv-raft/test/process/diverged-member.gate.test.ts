// Tests a member whose committed entries the other members have lost.
import { cpSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { sendForm } from '../support/api/exchange.js';
import { createMemberConfigs, disposeAll, spawnEtcd2 } from '../support/etcd2.js';
import type { MemberConfig } from '../support/etcd2.js';
import { temporaryDirectory } from '../support/member.js';

const start = (configs: readonly MemberConfig[]): AsyncDisposable =>
  disposeAll(configs.map(({ args }) => spawnEtcd2(args)));

/** Waits until a write succeeds, and returns its Raft term. */
async function write({ url }: MemberConfig): Promise<number> {
  const put = () => sendForm(url, 'PUT', '/v2/keys/key', 'value=1');
  let term = 0;
  await expect
    .poll(async () => {
      const { status, headers } = await put();
      term = Number(headers['x-raft-term']);
      return status;
    })
    .toBeLessThan(300);
  return term;
}

it.each([
  ['the same', 0],
  ['a later', 2],
])(
  'exits with the cause and the remedies if a restored majority is in %s term',
  async (_, lead) => {
    await using directory = await temporaryDirectory();
    const configs = await createMemberConfigs(directory.path, ['a', 'b', 'c']);
    const [intact, ...restored] = configs as [MemberConfig, MemberConfig, MemberConfig];
    const dataDirs = ['b', 'c'].map((name) => join(directory.path, name));
    {
      await using _members = start(configs);
      for (const config of configs) await write(config);
    }
    const filter = (path: string): boolean => !path.endsWith('.socket');
    for (const dir of dataDirs) cpSync(dir, `${dir}.copy`, { recursive: true, filter });
    let lostTerm = 0;
    {
      await using _others = start(restored);
      await using member = spawnEtcd2(intact.args);
      for (let i = 0; i < 20; i += 1) lostTerm = await write(intact);
      // A clean stop could transfer the leadership, which would raise this member's term.
      member.child.kill('SIGKILL');
      await member.waitForExit();
    }
    for (const dir of dataDirs) {
      rmSync(dir, { recursive: true });
      renameSync(`${dir}.copy`, dir);
    }
    // Each start is an election, which raises the term of the restored members.
    for (;;) {
      await using _members = start(restored);
      if ((await write(restored[0])) < lostTerm + lead) continue;

      await using member = spawnEtcd2(intact.args);

      await expect.poll(() => member.child.exitCode).toBe(1);
      await member.waitForExit();
      expect(member.log().at(-1)?.msg).toMatch(
        /older copies.*empty data directory.*force-new-cluster/,
      );
      return;
    }
  },
);
