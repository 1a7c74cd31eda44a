// Tests that process nodes and containers read the same facts from a running etcd. Node.js stands in for etcd.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { findStoreRole, readStoreSetting } from '../../src/model/store-settings/observed-store.js';
import { parseStoreProcess, parseUnits } from '../../src/nodes/docker/exec/units.js';
import { readStoreProcess } from '../../src/nodes/process/store-observer.js';

const script = join(import.meta.dirname, '../../../../../docker/node/usr/lib/corral/store-process');

function runScript(pid: number): string {
  return execFileSync('perl', [script, String(pid)], { encoding: 'utf8' });
}

/** Runs `prefix etcd suffix` in a shell that stays the parent, and returns the shell's PID. */
async function startWrapped(prefix: string, suffix: string): Promise<number> {
  const dir = mkdtempSync(join(tmpdir(), 'corral-store-process-'));
  mkdirSync(join(dir, 'data', 'member'), { recursive: true });
  writeFileSync(join(dir, 'etcd.yaml'), 'data-dir: "data"\r\nlisten-client-urls: http://a:1\r\n');
  writeFileSync(join(dir, 'etcd.cjs'), "console.log('up'); process.stdin.resume();");
  const command = `${prefix} "$0" etcd.cjs ${suffix}; true`;
  const shell = spawn('sh', ['-c', command, process.execPath], { cwd: dir });
  onTestFinished(async () => {
    shell.stdin.end();
    await once(shell, 'exit');
    rmSync(dir, { recursive: true });
  });
  await once(shell.stdout, 'data');
  return shell.pid ?? 0;
}

describe.each([
  ['a process node', readStoreProcess],
  ['a container', (pid: number) => parseStoreProcess(runScript(pid))],
])('on %s', (_title, read) => {
  it.for([
    ['variables', 'ETCD_DATA_DIR=data ETCD_LISTEN_CLIENT_URLS=http://a:1', ''],
    ['flags', 'ETCD_DATA_DIR=other', '--data-dir data -listen-client-urls=http://a:1'],
    ['a config file', 'ETCD_DATA_DIR=other', '--config-file=etcd.yaml'],
  ] as const)('finds the settings in %s, below a wrapper', async ([, prefix, suffix], { skip }) => {
    skip(process.platform !== 'linux', 'nodes run on Linux');
    const store = read(await startWrapped(prefix, suffix));

    expect(readStoreSetting(store!, 'listen-client-urls')).toBe('http://a:1');
    expect(findStoreRole(store!)).toBe('central');
  });
});

it("keeps a container's report out of the unit list", async ({ skip }) => {
  skip(process.platform !== 'linux', 'nodes run on Linux');
  const report = runScript(await startWrapped('', "'a\tb\nc\td'"));

  expect(report).toContain('store-arg a b c d\n');
  expect(parseUnits(report)).toEqual([]);
});
