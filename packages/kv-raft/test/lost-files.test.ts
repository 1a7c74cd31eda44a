// Starts a single member that has lost files, and follows the remedy in its error.
import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { runBackup } from '../src/backup/backup-command.js';
import { sendRawRequest } from './support/api/exchange.js';
import { singleMemberArgs, startFromArgs } from './support/member.js';
import { createTestDir } from './support/test-dir.js';

const flags = ['--enable-v3', '--heartbeat-interval=10', '--election-timeout=100'];

async function withMember<T>(
  dataDir: string,
  args: readonly string[],
  use: (url: string) => Promise<T>,
): Promise<T> {
  const member = await startFromArgs([...singleMemberArgs(dataDir), ...flags, ...args]);
  try {
    return await use(member.clientUrls[0]!);
  } finally {
    await member.stop({ graceMs: 0 });
  }
}

async function callKv(url: string, method: string, request: object): Promise<string> {
  const body = JSON.stringify(request);
  const response = await sendRawRequest(url, { method: 'POST', path: `/v3/kv/${method}`, body });
  expect(response.status).toBe(200);
  return response.body;
}

async function countKeys(url: string): Promise<number> {
  const body = await callKv(url, 'range', { key: 'AA==', range_end: 'AA==' });
  return Number((JSON.parse(body) as { count?: string }).count ?? 0);
}

/** The first v3 write starts a new segment, so the first segment has no keys. */
async function createMemberWithKeys(count: number): Promise<string> {
  const dataDir = createTestDir();
  await withMember(dataDir, ['--snapshot-count=5'], async (url) => {
    for (let i = 0; i < count; i += 1) await callKv(url, 'put', { key: btoa(`key${i}`) });
  });
  return dataDir;
}

it('refuses to start without its last segment, and serves the salvaged keys', async () => {
  const dataDir = await createMemberWithKeys(30);
  const walDir = join(dataDir, 'member/wal');
  const segments = readdirSync(walDir).filter((name) => name.endsWith('.wal'));
  rmSync(join(walDir, segments.sort().at(-1)!));
  const backupDir = createTestDir();
  const backupArgs = ['--data-dir', dataDir, '--backup-dir', backupDir];

  for (const args of [[], ['--force-new-cluster']])
    await expect(withMember(dataDir, args, countKeys)).rejects.toThrow('segment 1 is missing');
  expect(await runBackup(backupArgs, () => undefined)).toBe(1);
  expect(await runBackup(['--salvage', ...backupArgs], () => undefined)).toBe(0);

  expect(await withMember(backupDir, ['--force-new-cluster'], countKeys)).toBeGreaterThan(0);
});

it('does not go back to its initial data after it has lost its files', async () => {
  const args = ['--initial-data', await createMemberWithKeys(1)];
  const dataDir = createTestDir();
  await withMember(dataDir, args, (url) => callKv(url, 'put', { key: btoa('newer') }));
  rmSync(join(dataDir, 'member'), { recursive: true });

  await expect(withMember(dataDir, args, countKeys)).rejects.toThrow('member is missing');
});

it('founds an empty cluster in place of a lost one only once the evidence is deleted', async () => {
  const dataDir = await createMemberWithKeys(1);
  rmSync(join(dataDir, 'member'), { recursive: true });

  const error: unknown = await withMember(dataDir, [], countKeys).catch((cause: unknown) => cause);

  expect(String(error)).toContain(`${dataDir}/member is missing`);
  rmSync(/delete (\S+)$/.exec(String(error))![1]!);
  expect(await withMember(dataDir, [], countKeys)).toBe(0);
});
