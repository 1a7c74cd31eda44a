// Tests etcdutl in this process: what it reports about files, and its messages for operations that
// it cannot perform.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseFile } from '@corral/v3-protocol';
import type { StoredRevision } from '@corral/v3-protocol';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { runEtcdutl } from '../../src/etcdutl/run.js';

const dir = mkdtempSync(join(tmpdir(), 'etcdutl-'));
afterAll(() => rmSync(dir, { recursive: true }));
const database = join(dir, 'saved.db');

/**
 * Writes a database in which `a` is put at revisions 2 and 4, and `b` is put at 3 and deleted at 5.
 * It is compacted at revision 3.
 */
beforeAll(() => {
  const change = (key: string, modRevision: number, deleted = false): StoredRevision => {
    const kv = { key, createRevision: 2, modRevision, version: 1, value: 'v', lease: 0n };
    return { sub: 0, deleted, kv };
  };
  const revisions = [change('a', 2), change('b', 3), change('a', 4), change('b', 5, true)];
  const progress = { compactRevision: 3, appliedIndex: 9, appliedTerm: 2 };
  const file = new DatabaseFile({ revisions: () => revisions, leases: [], progress });
  writeFileSync(database, Buffer.concat([...file.chunks()]));
});

async function run(...args: readonly string[]) {
  const invocations: (readonly string[])[] = [];
  let stdout = '';
  let stderr = '';
  const code = await runEtcdutl(args, {
    stdout: (text) => void (stdout += Buffer.from(text as string).toString()),
    stderr: (text) => void (stderr += text),
    runProgram: (argv) => {
      invocations.push(argv);
      return Promise.resolve(0);
    },
  });
  return { code, stdout, stderr, invocations };
}

describe('etcdutl', () => {
  it('reports the status of a snapshot', async () => {
    const simple = await run('snapshot', 'status', database);
    const json = await run('snapshot', 'status', database, '-w', 'json');

    expect(simple.stdout).toMatch(/^[0-9a-f]{6,8}, 5, 1, \d+ kB, \n$/);
    expect(JSON.parse(json.stdout)).toMatchObject({ revision: 5, totalKey: 1, version: '' });
  });

  it('hashes the whole history, or up to a revision', async () => {
    const [fullHash, partialHash] = await Promise.all([
      run('hashkv', database, '--write-out=json'),
      run('hashkv', '--rev=4', database),
    ]);

    expect(JSON.parse(fullHash.stdout)).toMatchObject({ hashRevision: 5, compactRevision: 3 });
    expect(partialHash.stdout).toMatch(/^\d+, 4, 3\n$/);
    expect(partialHash.stdout).not.toContain(
      String((JSON.parse(fullHash.stdout) as { hash: number }).hash),
    );
    expect(await run('hashkv', database, '--rev', '2')).toMatchObject({
      code: 1,
      stderr: 'Error: mvcc: required revision has been compacted\n',
    });
    expect((await run('hashkv', database, '--rev', '6')).stderr).toContain('is a future revision');
  });

  it('restores a snapshot by running etcd2 restore', async () => {
    const { code, invocations } = await run('snapshot', 'restore', 'x.db', '--data-dir', 'new');

    expect([code, invocations]).toEqual([
      0,
      [['etcd2', 'restore', '--data-dir=new', '--', 'x.db']],
    ]);
  });

  it('prints no second error when etcd2 restore fails', async () => {
    let stderr = '';
    const code = await runEtcdutl(['snapshot', 'restore', 'x.db'], {
      stdout: () => undefined,
      stderr: (text) => void (stderr += text),
      runProgram: () => Promise.resolve(1),
    });

    expect([code, stderr]).toEqual([1, '']);
  });

  it.each([
    [['snapshot', 'status'], dir, 'it is a directory'],
    [['hashkv'], dir, 'it is a directory'],
    [['snapshot', 'status'], '/dev/zero', 'it is not a regular file'],
  ])('explains that %j needs a regular file', async (args, path, reason) => {
    expect(await run(...args, path)).toMatchObject({
      code: 1,
      stderr: `Error: Cannot read ${path} as an etcd database: ${reason}.\n`,
    });
  });

  it('explains why a data directory is not defragmented or migrated', async () => {
    const [corralDir, etcdDir, missingDir] = ['own', 'real', 'none'].map((name) => join(dir, name));
    mkdirSync(join(corralDir!, 'member/wal'), { recursive: true });
    mkdirSync(join(etcdDir!, 'member/snap'), { recursive: true });
    writeFileSync(join(etcdDir!, 'member/snap/db'), '');
    const runOnDataDir = async (
      command: string,
      dataDir: string | undefined,
      ...extraArgs: readonly string[]
    ) => {
      const { code, stderr } = await run(command, '--data-dir', dataDir ?? '', ...extraArgs);
      return `${code} ${stderr}`;
    };
    const target = ['--target-version', '3.6'];

    expect(await runOnDataDir('defrag', corralDir)).toMatch(
      /^0 .*own does not need defragmentation/,
    );
    expect(await runOnDataDir('defrag', etcdDir)).toMatch(
      /^1 Error: Failed to .* belongs to a real etcd/,
    );
    expect(await runOnDataDir('defrag', missingDir)).toMatch(
      /^1 Error: .*none\/member\/snap\/db: no such file/,
    );
    expect(await runOnDataDir('migrate', corralDir, ...target)).toMatch(
      /^1 Error: .*own contains Corral data/,
    );
    expect(await runOnDataDir('migrate', etcdDir, ...target)).toMatch(
      /^1 Error: .* of a real etcd/,
    );
    expect(await runOnDataDir('migrate', corralDir)).toMatch(
      /^1 Error: required flag\(s\) "target-version"/,
    );
    expect(await runOnDataDir('migrate', corralDir, '--target-version=3.4')).toMatch(
      /^128 .*Minimal "3.5"/,
    );
    expect(await runOnDataDir('migrate', corralDir, '--target-version=3')).toMatch(
      /^128 .*expected "X.Y"/,
    );
  });

  it.each([
    [['snapshot', 'status'], 128, 'Error: snapshot status requires exactly one argument\n'],
    [['hashkv', '/none'], 1, 'Error: stat /none: no such file or directory\n'],
    [['version', '-w', 'xml'], 4, 'Error: unsupported output format\n'],
    [
      ['defrak'],
      1,
      /^Error: unknown command "defrak" for "etcdutl"\n\nDid you mean this\?\n\tdefrag/,
    ],
    [['hashkv', '--no'], 1, /^Error: unknown flag: --no\nNAME:\n\thashkv - /],
  ])('rejects %j', async (args, code, stderr) => {
    const result = await run(...args);

    expect(result.code).toBe(code);
    if (typeof stderr === 'string') expect(result.stderr).toBe(stderr);
    else expect(result.stderr).toMatch(stderr);
  });

  it('prints its help and its version', async () => {
    expect((await run()).stdout).toContain('etcdutl - Operates on etcd data files');
    expect((await run('help', 'snapshot')).stdout).toMatch(/restore .*\n\tstatus /);
    expect((await run('hashkv', '-h')).stdout).toContain('\tetcdutl hashkv <filename> [flags]');
    expect((await run('version')).stdout).toMatch(/^etcdutl version: 3\.\d+\.\d+\nAPI version: 3/);
  });
});
