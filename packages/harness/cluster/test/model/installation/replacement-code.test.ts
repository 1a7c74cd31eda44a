import { mkdirSync, mkdtempDisposableSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { tmpdir } from 'node:os';
import { expect, it, onTestFinished, vi } from 'vitest';
import { watchProgram } from '../../../src/client/dev/watch.js';
import { readCode } from '../../../src/model/installation/code-files.js';
import {
  installReplacement,
  installReplacements,
} from '../../../src/daemon/dev/install-replacements.js';
import { packReplacement } from '../../../src/model/installation/replacement-code.js';
import type { DiscoveryHandle, NodeHandle } from '../../../src/model/runtime/runtime.js';
import { findOtherDiscovery } from '../../../src/model/plan/discovery-url.js';
import type { ClusterPlan } from '../../../src/model/plan/cluster-plan.js';
import { resolveReplacements } from '../../../src/model/plan/replacements.js';

function createDir(): string {
  const dir = mkdtempDisposableSync(join(tmpdir(), 'corral-replace-'));
  onTestFinished(() => dir.remove());
  return dir.path;
}

it.for([
  ['#!/bin/sh\r\necho\r\n', 'carriage return'],
  ['\uFEFF#!/bin/sh\n', 'whose first two bytes are #!'],
  ['print(1)\n', 'expected a Node script'],
  ['', 'expected a Node script'],
] as const)('rejects the program %j with its cause', ([text, cause]) => {
  const path = join(createDir(), 'program');
  writeFileSync(path, text);

  expect(() => packReplacement('proxy', path)).toThrow(cause);
});

it('rejects a missing program, and a directory without one', () => {
  const dir = createDir();

  expect(() => packReplacement('proxy', join(dir, 'gone'))).toThrow(/proxy=.*gone: not found/);
  expect(() => packReplacement('proxy', dir)).toThrow('needs a program named run');
});

it("gives a directory a new hash when one of its files changes, unless that is Git's", () => {
  const dir = createDir();
  const hashAfter = (file: string): string => {
    mkdirSync(join(dir, file, '..'), { recursive: true });
    writeFileSync(join(dir, file), '');
    return packReplacement('proxy', dir).hash;
  };
  const first = hashAfter('run.mjs');

  expect(hashAfter('.git/HEAD')).toBe(first);
  expect(hashAfter('lib/helper.mjs')).not.toBe(first);
});

it('packs the content of a program that is a symlink', () => {
  const dir = createDir();
  writeFileSync(join(dir, 'real.mjs'), 'start();');
  symlinkSync('real.mjs', join(dir, 'link.mjs'));

  expect(packReplacement('proxy', join(dir, 'link.mjs')).text).toContain(btoa('start();'));
});

it('watches the files in the directory of a program, and not those beside it', async () => {
  const dir = createDir();
  const [inside, beside] = [join(dir, 'program/run.mjs'), join(dir, 'other.mjs')];
  mkdirSync(join(dir, 'program'));
  const changes = new Set<string>();
  const watcher = watchProgram(join(dir, 'program'), (path) => changes.add(path), vi.fn());
  onTestFinished(watcher.close);
  await watcher.ready;

  writeFileSync(beside, '');
  writeFileSync(inside, '');

  await expect.poll(() => [...changes]).toEqual([inside]);
});

it('keeps the previous copy if the program is gone, and fails without one', () => {
  const dir = createDir();
  const path = join(dir, 'service.mjs');
  const plan = { replace: { 'discovery-service': path } } as ClusterPlan;
  const install = (devDir: string) => installReplacement(plan, { devDir } as DiscoveryHandle);
  writeFileSync(path, '');
  install(dir);
  rmSync(path);

  install(dir);

  expect(readCode(dir, 'own/discovery-service')).toContain('service.mjs');
  expect(() => install(join(dir, 'other'))).toThrow('not found');
});

it('gives no new copy to what already runs, because it would not run that copy', async () => {
  const dir = createDir();
  const path = join(dir, 'program.mjs');
  writeFileSync(path, '');
  const plan = { replace: { proxy: path, 'discovery-service': path } } as ClusterPlan;
  const nodes = ['running', 'paused', 'stopped'].map((state) => {
    const inspect = () => Promise.resolve({ state });
    return { plan: { role: 'worker' }, devDir: join(dir, state), inspect } as NodeHandle;
  });
  const discovery = { devDir: dir, needsStart: () => Promise.resolve(false) } as DiscoveryHandle;

  await installReplacements(plan, nodes, discovery);

  const hasCopy = nodes.map(({ devDir }) => readCode(devDir, 'own/proxy') !== undefined);
  expect(hasCopy).toEqual([false, false, true]);
  expect(readCode(dir, 'own/discovery-service')).toBeUndefined();
});

it('makes paths absolute, and treats a replaced store as a real etcd', () => {
  expect(resolveReplacements({ replace: { 'kv-raft': 'store' } })).toEqual({
    replace: { 'kv-raft': resolve('store') },
    store: 'etcd',
  });
  expect(() => resolveReplacements({ replace: { 'kv-raft': 'a' }, store: 'corral' })).toThrow(
    'conflicts',
  );
  expect(() => resolveReplacements({ replace: { fleet: 'a' } as object })).toThrow('one of proxy');
  expect(() => resolveReplacements({ replace: { proxy: '' } })).toThrow('COMPONENT=PROGRAM');
});

it.for([
  ['https://discovery.etcd.io/a', false],
  ['http://127.0.0.1:20000/a', false],
  ['http://127.0.0.1:20001/a', true],
] as const)(
  "tells whether %s is another discovery service than the cluster's",
  ([url, isOther]) => {
    const plan = { meeting: { by: 'discovery', url }, discoveryPort: 20_000 } as ClusterPlan;

    expect(findOtherDiscovery(plan)).toBe(isOther ? url : undefined);
  },
);
