// Runs etcd2 from Corral release 697853d and from the current source alternately on the same data.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { describe, expect, it, onTestFinished } from 'vitest';
import { createMember } from '../../src/disk/data-dir.js';
import { realDiskFs } from '../../src/disk/disk-fs.js';
import { encodeRequest } from '../../src/disk/request-codec.js';
import { addCommand } from '../support/counter-machine.js';
import { makeHardState, memberEntry } from '../support/disk/entries.js';
import { createMemberConfigs, spawnEtcd2, stableLeaderArgs } from '../support/etcd2.js';
import type { MemberConfig, Etcd2 } from '../support/etcd2.js';
import { dataDirOptions } from '../support/disk/storage-helpers.js';
import { createTestDir } from '../support/test-dir.js';

const releaseArchive = join(
  import.meta.dirname,
  '../../../../e2e/corpus/released/697853d-etcd2.mjs.gz',
);

async function setUpOldRelease(): Promise<{
  dir: string;
  releasedProgram: string;
  member: MemberConfig;
}> {
  const dir = createTestDir();
  const releasedProgram = join(dir, 'etcd2.mjs');
  writeFileSync(releasedProgram, gunzipSync(readFileSync(releaseArchive)));
  const [member] = await createMemberConfigs(dir, ['one']);
  return { dir, releasedProgram, member: member! };
}

async function startServer(member: MemberConfig, program?: string): Promise<Etcd2> {
  const server = spawnEtcd2([...member.args, '-snapshot-count', '50'], {}, program);
  onTestFinished(() => server[Symbol.asyncDispose]());
  await server.waitForLog('ready to serve client requests');
  return server;
}

async function stopServer(server: Etcd2): Promise<void> {
  server.child.kill('SIGTERM');
  await server.waitForExit();
}

async function putKeys(url: string, from: number, to: number): Promise<void> {
  for (let i = from; i < to; i += 1) {
    const body = new URLSearchParams({ value: `value ${i}` });
    const response = await fetch(`${url}/v2/keys/k/${i}`, { method: 'PUT', body });
    expect(response.status).toBe(201);
  }
}

async function countKeys(url: string): Promise<number> {
  const response = await fetch(`${url}/v2/keys/k`);
  return ((await response.json()) as { node: { nodes: unknown[] } }).node.nodes.length;
}

describe('compatibility of v2 data with an older release', () => {
  it('survives an upgrade and a downgrade, in both snapshots and the log', async () => {
    const { releasedProgram, member } = await setUpOldRelease();
    const first = await startServer(member, releasedProgram);
    await putKeys(member.url, 0, 120);
    await first.waitForLog('saved snapshot');
    await stopServer(first);

    const second = await startServer(member);
    expect(await countKeys(member.url)).toBe(120);
    await putKeys(member.url, 120, 240);
    await second.waitForLog('saved snapshot');
    await stopServer(second);

    await startServer(member, releasedProgram);
    expect(await countKeys(member.url)).toBe(240);
  });
});

describe('compatibility of v3 data with an older release', () => {
  it('rejects a peer that runs an older release once the cluster has v3 data', async () => {
    const { dir, releasedProgram } = await setUpOldRelease();
    const [firstConfig, secondConfig, thirdConfig] = await createMemberConfigs(dir, [
      'a',
      'b',
      'c',
    ]);
    const servers = [firstConfig!, secondConfig!].map(({ args }) =>
      spawnEtcd2([...args, ...stableLeaderArgs, '--enable-v3']),
    );
    for (const server of servers) onTestFinished(() => server[Symbol.asyncDispose]());
    for (const server of servers) await server.waitForLog('ready to serve client requests');
    const putRequest = { method: 'POST', body: '{"key":"YQ==","value":"Yg=="}' };
    const response = await fetch(`${firstConfig!.url}/v3/kv/put`, putRequest);
    expect([response.status, await response.json()]).toMatchObject([
      200,
      { header: { revision: '2' } },
    ]);

    const oldServer = spawnEtcd2(thirdConfig!.args, {}, releasedProgram);
    onTestFinished(() => oldServer[Symbol.asyncDispose]());

    const { reason } = (await oldServer.waitForLog('a peer refuses the connection')) as {
      reason?: string;
    };
    expect(reason).toMatch(/start member \w+ with etcd or etcd2 --enable-v3 of Corral 0\.2\.0/);
  });

  it('is rejected by the older release, which names the required version', async () => {
    const { dir, releasedProgram, member } = await setUpOldRelease();
    const data = encodeRequest(
      { session: 7, sequence: 1, low: 1 },
      { kind: 'v3', ...addCommand(1) },
    );
    const command = { index: 2, term: 1, kind: 'command', data, change: undefined } as const;
    const dataDir = join(dir, 'one');
    await createMember(dataDirOptions(realDiskFs, { dataDir }), {
      identity: { clusterId: 'c1', memberId: 'a1' },
      hardState: makeHardState(1, 2),
      entries: [memberEntry(1, 'a1'), command],
    });

    const oldServer = spawnEtcd2(member.args, {}, releasedProgram);
    onTestFinished(() => oldServer[Symbol.asyncDispose]());

    expect(await oldServer.waitForExit()).toBe(1);
    const messages = oldServer.log().map(({ msg }) => msg);
    expect(messages.some((line) => line.includes('needs-corral-0.2.0'))).toBe(true);
    expect(messages.at(-1)).toMatch(/has format 2; .* Use the server that wrote it/);
  });
});
