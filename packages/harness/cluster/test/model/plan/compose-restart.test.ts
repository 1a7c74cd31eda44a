// Tests the script that delays a container's restarts, and how a policy is read from a stored cloud-config.
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { renderCloudConfig } from '../../../src/client/compose/units.js';
import { readRestartPolicy, restartDelayScript } from '../../../src/model/plan/compose-restart.js';
import { createTempDir } from '../../support/temp-dir.js';

/** Returns the delay before the first start, and after each run of the given length. */
function listDelays(runSeconds: readonly number[]): readonly number[] {
  const dir = createTempDir();
  const script = restartDelayScript.content
    .replaceAll(/\/proc|\/run\/corral-restart/g, dir)
    .replace('exec sleep', 'echo');
  let uptime = 1.08;
  return [...runSeconds, 0].map((seconds) => {
    writeFileSync(join(dir, 'uptime'), `${uptime.toFixed(2)} 0.00\n`);
    const delay = Number(execFileSync('sh', ['-c', script], { encoding: 'utf8' }));
    uptime += delay + seconds;
    return delay;
  });
}

it('doubles the delay from 100 ms up to a minute', () => {
  expect(listDelays(Array.from({ length: 12 }, () => 9))).toEqual([
    0, 0.1, 0.2, 0.4, 0.8, 1.6, 3.2, 6.4, 12.8, 25.6, 51.2, 60, 60,
  ]);
});

it('starts over after a run of 10 s', () => {
  expect(listDelays([1, 1, 1, 10.5, 1])).toEqual([0, 0.1, 0.2, 0.4, 0.1, 0.2]);
});

it('reads the same policy from the cloud-config of an older release', () => {
  const unit =
    'StartLimitIntervalSec=infinity\nStartLimitBurst=4\n[Service]\nRestart=on-failure\nRestartSec=1\n';
  const read = (restart: string) =>
    readRestartPolicy(renderCloudConfig({ restart }, 'db', 'db.service', false));

  expect(readRestartPolicy(JSON.stringify({ content: unit }))).toBe(read('on-failure:3'));
  expect(
    new Set(['no', 'always', 'on-failure', 'on-failure:1', 'on-failure:2'].map(read)).size,
  ).toBe(5);
});
