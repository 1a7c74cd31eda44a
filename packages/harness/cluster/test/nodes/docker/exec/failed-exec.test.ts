// Docker prints the error of an exec that cannot start on stdout. Tests that it is not taken for
// the command's output.
import { PassThrough } from 'node:stream';
import { ManualClock } from '@corral/kit/testing';
import type Docker from 'dockerode';
import { expect, it } from 'vitest';
import { DockerFiles } from '../../../../src/nodes/docker/exec/files.js';
import { UnitCache } from '../../../../src/nodes/docker/exec/units.js';

const failure = { code: 126, stdout: 'cannot exec in a stopped container\r\n', stderr: '' };

it('keeps the last unit list when a query fails, and says that it is outdated', async () => {
  const units = 'etcd2.service\tactive\trunning\tsuccess\tyes\t102\n';
  const cache = new UnitCache(new ManualClock(), () => Promise.resolve(failure));
  cache.set(units);
  cache.invalidate();

  await cache.refresh();

  expect(cache.text).toBe(units);
  expect(cache.failure?.reason).toBe('exit code 126');
  cache.set(units);
  expect(cache.failure).toBeUndefined();
});

it('accepts the late response to an earlier query for the units', async () => {
  const clock = new ManualClock();
  const cache = new UnitCache(clock, async () => {
    await clock.sleep(3_000);
    return { code: 0, stdout: 'units', stderr: '' };
  });
  const refresh = async (): Promise<string | undefined> => {
    await Promise.all([cache.refresh(), clock.advance(2_000)]);
    return cache.failure?.reason;
  };

  expect([await refresh(), await refresh()]).toEqual(['no response within 2 s', undefined]);
});

it('does not report a file as missing when the lookup fails', async () => {
  const frameHeader = Buffer.from([1, 0, 0, 0, 0, 0, 0, failure.stdout.length]);
  const frame = Buffer.concat([frameHeader, Buffer.from(failure.stdout)]);
  const exec = {
    start: () => Promise.resolve(new PassThrough().end(frame)),
    inspect: () => Promise.resolve({ Running: false, ExitCode: failure.code }),
  };
  const container = { exec: () => Promise.resolve(exec) } as unknown as Docker.Container;
  const files = new DockerFiles({
    node: 'n1',
    isRunning: true,
    container: () => Promise.resolve(container),
  });

  await expect(files.kindOf('/etc', { follow: true })).rejects.toThrow(
    'cannot access the files of n1: cannot exec in a stopped container',
  );
});
