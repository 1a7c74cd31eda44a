// Tests when a container is queried about its mounts, and how its response is interpreted.
import { statSync } from 'node:fs';
import { notObserved, observed } from '@corral/kit';
import { ManualClock } from '@corral/kit/testing';
import { expect, it } from 'vitest';
import { isReplacedInVm } from '../../../../src/model/mounts/mount-identity.js';
import { MountProbe } from '../../../../src/nodes/docker/exec/mount-probe.js';

const mounts = [{ source: import.meta.dirname, path: '/opt/app', isWritable: false }];
const { dev, ino, mtimeMs } = statSync(import.meta.dirname, { bigint: true });
const otherInode = `${dev} ${ino + 1n} 2 ${mtimeMs / 1000n}`;

function createFixture(stdout: string, isEngineInVm = false) {
  const node = { code: 0, stdout, stderr: '', queryCount: 0 };
  const exec = () => {
    node.queryCount += 1;
    return Promise.resolve({ ...node });
  };
  return { node, probe: new MountProbe({ mounts, isEngineInVm, exec, clock: new ManualClock() }) };
}

it('queries the node once in each boot', async () => {
  const { node, probe } = createFixture(otherInode);
  for (const isThorough of [true, false, true])
    expect(await probe.listReplaced('first', isThorough)).toEqual(observed(mounts));
  node.stdout = `${dev} ${ino} 2 0`;

  expect(await probe.listReplaced('second', true)).toEqual(observed([]));
  expect(node.queryCount).toBe(2);
});

it('has no result after a failed query, and repeats it for a thorough status', async () => {
  const { node, probe } = createFixture(otherInode);
  node.code = 137;
  expect(await probe.listReplaced('first', true)).toEqual(notObserved('exit code 137'));
  node.code = 0;

  expect(await probe.listReplaced('first', true)).toEqual(observed(mounts));
});

it('keeps its result when a repeated query in a virtual machine fails', async () => {
  const { node, probe } = createFixture(otherInode, true);
  await probe.listReplaced('first', true);
  node.code = 137;

  expect(await probe.listReplaced('first', true)).toEqual(observed([]));
});

it('has no result until the node has responded', async () => {
  const clock = new ManualClock();
  const exec = () => new Promise<never>(() => undefined);
  const listing = new MountProbe({ mounts, isEngineInVm: false, exec, clock }).listReplaced(
    'first',
    true,
  );
  await clock.advance(5_000);

  expect(await listing).toEqual(notObserved('no response within 5 s'));
});

it.for([
  ['a deleted inode whose number was reused', `${dev} ${ino} 0 0`, false, mounts],
  ["the node's own mount at the path", `${dev + 1n} 1 2 0`, false, []],
  ['the inode numbers of a virtual machine', otherInode, true, []],
  ['a dangling mount in a virtual machine', '0 0 0 0', true, mounts],
] as const)('recognizes %s', async ([, stdout, isEngineInVm, replaced]) => {
  const { probe } = createFixture(stdout, isEngineInVm);
  expect(await probe.listReplaced('first', true)).toEqual(observed(replaced));
});

it('distinguishes a new source from an edit that a virtual machine has not noticed yet', () => {
  const mounted = { dev, ino, nlink: 1n, mtimeMs: 5_000n };
  expect(isReplacedInVm(mounted, { birthtimeMs: 9_000n, mtimeMs: 9_000n })).toBe(true);
  expect(isReplacedInVm(mounted, { birthtimeMs: 5_500n, mtimeMs: 9_000n })).toBe(false);
});
