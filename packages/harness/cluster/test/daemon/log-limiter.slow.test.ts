// Tests the log limiter with a running program.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, mkdirSync, openSync, readdirSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { hasProcFs, silentLogger } from '@corral/kit';
import { ManualClock, reportNotTested } from '@corral/kit/testing';
import { expect, it, onTestFinished } from 'vitest';
import { LogLimiter } from '../../src/daemon/log-limiter.js';
import { ClusterState } from '../../src/model/state/cluster-state.js';
import { createTempDir } from '../support/temp-dir.js';

if (!hasProcFs())
  reportNotTested('the deletion of old unit logs is not tested here: it needs /proc');

it.runIf(hasProcFs())('never deletes the log of a running program', async () => {
  const state = new ClusterState(createTempDir(), 'k');
  const dir = state.nodeLogs('n1');
  mkdirSync(dir, { recursive: true });
  const log = openSync(join(dir, 'running.service.log'), 'a');
  const program = spawn('sleep', ['600'], { stdio: ['ignore', log, log] });
  onTestFinished(() => void program.kill());
  closeSync(log);
  await once(program, 'spawn');
  utimesSync(join(dir, 'running.service.log'), 1, 1);
  writeFileSync(join(dir, 'stopped.service.log'), '');
  const limits = { logBytes: 1_000, nodeBytes: 1_000, logsPerNode: 1 };

  new LogLimiter({ state, clock: new ManualClock(), logger: silentLogger, limits }).close();

  expect(readdirSync(dir).sort()).toEqual(['running.service.idx', 'running.service.log']);
});
