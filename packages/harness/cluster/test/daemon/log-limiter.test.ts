// Tests the limits on the logs in a cluster's directory.
import {
  closeSync,
  mkdirSync,
  openSync,
  readdirSync,
  rmdirSync,
  statSync,
  utimesSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { formatDropNotice, toLogFiles } from '@corral/kit';
import { ManualClock, RecordingLog } from '@corral/kit/testing';
import { expect, it, onTestFinished } from 'vitest';
import { LogLimiter } from '../../src/daemon/log-limiter.js';
import { lastLines } from '../../src/model/logs/last-lines.js';
import { ClusterState } from '../../src/model/state/cluster-state.js';
import { LogTail } from '../../src/nodes/process/log-tail.js';
import { createTempDir } from '../support/temp-dir.js';

const limits = { logBytes: 1_000, nodeBytes: 2_000, logsPerNode: 5 };

function startLimiter(overrides: Partial<typeof limits> = {}) {
  const state = new ClusterState(createTempDir(), 'k');
  const dir = state.nodeLogs('n1');
  mkdirSync(dir, { recursive: true });
  const [clock, logger] = [new ManualClock(), new RecordingLog()];
  const limiter = new LogLimiter({ state, clock, logger, limits: { ...limits, ...overrides } });
  return {
    state,
    dir,
    logger,
    limiter,
    clock,
    logPath: (unit: string) => join(dir, `${unit}.service.log`),
    check: async () => {
      // The event loop polls for file events between two immediates.
      await setImmediate();
      await setImmediate();
      await clock.advance(200);
    },
    measure: () =>
      readdirSync(dir)
        .filter((name) => !name.endsWith('.idx'))
        .reduce((sum, name) => sum + statSync(join(dir, name)).size, 0),
  };
}

/** Returns numbered lines of 10 bytes each, with their newline. */
const numberLines = (from: number, count: number): string[] =>
  Array.from({ length: count }, (_, i) => String(from + i).padStart(9, '0'));
const toText = (lines: readonly string[]): string => `${lines.join('\n')}\n`;

it('limits a log that a program keeps open, while a follower gets every line', async () => {
  const { logPath, check, measure } = startLimiter();
  const fd = openSync(logPath('a'), 'a');
  onTestFinished(() => closeSync(fd));
  const follower = new LogTail('n1', logPath('a'));
  const received: string[] = [];

  for (let from = 0; from < 900; from += 30) {
    writeSync(fd, toText(numberLines(from, 30)));
    await check();
    expect(measure()).toBeLessThanOrEqual(limits.logBytes);
    received.push(...(await follower.more()).map(({ text }) => text));
  }

  expect(received).toEqual(numberLines(0, 900));
});

it('limits a log that a program writes without O_APPEND, and rotates it only when it is full', async () => {
  const { logPath, check } = startLimiter({ logBytes: 100_000, nodeBytes: 100_000 });
  const fd = openSync(logPath('a'), 'w');
  onTestFinished(() => closeSync(fd));
  const follower = new LogTail('n1', logPath('a'));
  let received = '';
  let rotations = 0;

  for (let from = 0; from < 30_000; from += 1_000) {
    writeSync(fd, toText(numberLines(from, 1_000)));
    await check();
    if (statSync(logPath('a')).size === 0) rotations++;
    received += (await follower.more()).map(({ text }) => `${text}\n`).join('');
  }

  expect(rotations).toBeGreaterThanOrEqual(3);
  expect(rotations).toBeLessThanOrEqual(5);
  expect(received).toBe(toText(numberLines(0, 30_000)));
});

it('keeps the newest lines of a huge log from an earlier release', async () => {
  const { logPath, check } = startLimiter();
  writeFileSync(logPath('a'), `${'x'.repeat(2 ** 20)}${toText(numberLines(0, 100))}`);

  await check();

  const lines = await new LogTail('n1', logPath('a')).more();
  expect(lines.map(({ text }) => text)).toEqual([
    formatDropNotice(2 ** 20 + 500),
    ...numberLines(50, 50),
  ]);
});

it('keeps the end of a line that never ends', async () => {
  const { logPath, check } = startLimiter();
  writeFileSync(logPath('a'), `${'x'.repeat(5_000)}end`);

  await check();

  expect(lastLines(logPath('a'), 9)).toEqual([`${'x'.repeat(497)}end`]);
});

it("limits the total of a node's logs, and spares the quiet ones", async () => {
  const { logPath, check, measure } = startLimiter();
  writeFileSync(logPath('quiet'), toText(numberLines(0, 20)));
  for (const unit of ['a', 'b', 'c', 'd']) writeFileSync(logPath(unit), toText(numberLines(0, 99)));

  await check();

  expect(measure()).toBeLessThanOrEqual(limits.nodeBytes);
  expect(lastLines(logPath('quiet'), 99)).toEqual(numberLines(0, 20));
  expect(lastLines(logPath('a'), 1)).toEqual(numberLines(98, 1));
});

it('deletes the oldest logs of a node that has too many', async ({ skip }) => {
  skip(process.platform !== 'linux', 'process nodes need Linux');
  const { dir, logPath, check } = startLimiter();
  for (const second of [7, 6, 5, 4, 3, 2, 1]) {
    writeFileSync(logPath(`job@${second}`), 'done\n');
    utimesSync(logPath(`job@${second}`), second, second);
  }
  writeFileSync(toLogFiles(logPath('job@1')).old, '');

  await check();

  expect(readdirSync(dir).sort()).toEqual(
    [3, 4, 5, 6, 7].flatMap((n) => [`job@${n}.service.idx`, `job@${n}.service.log`]),
  );
});

it("limits the daemon's log once more when it is closed, and keeps it private", () => {
  const { state, limiter } = startLimiter();
  writeFileSync(state.daemonLog, toText(numberLines(0, 200)), { mode: 0o600 });

  limiter.close();

  expect(state.lastDaemonLogLines(999)).toEqual(numberLines(150, 50));
  expect(statSync(toLogFiles(state.daemonLog).old).mode & 0o777).toBe(0o600);
});

it('warns once about a log that cannot be rotated, limits the others, and retries', async () => {
  const { logPath, logger, check } = startLimiter();
  writeFileSync(logPath('a'), toText(numberLines(0, 300)));
  writeFileSync(logPath('b'), toText(numberLines(0, 200)));
  mkdirSync(toLogFiles(logPath('a')).temporary);
  const countLines = () => ['a', 'b'].map((unit) => lastLines(logPath(unit), 999).length);

  await check();
  await check();
  expect(countLines()).toEqual([300, 50]);
  rmdirSync(toLogFiles(logPath('a')).temporary);
  await check();

  expect(countLines()).toEqual([50, 50]);
  expect(logger.lines).toMatchObject([{ level: 'warn', fields: { path: logPath('a') } }]);
});

it.runIf(process.platform === 'linux')(
  'sets no timer until a node or the daemon writes a log',
  async () => {
    const { state, clock, logPath, check } = startLimiter();
    const addedLog = join(state.nodeLogs('n2'), 'a.service.log');
    for (const path of [logPath('a'), state.daemonLog, addedLog]) {
      for (let i = 0; i < 4; i += 1) await check();
      expect(clock.pendingTimers, path).toBe(0);

      mkdirSync(dirname(path), { recursive: true });
      writeFileSync(path, toText(numberLines(0, 200)));
      await check();

      expect(statSync(path).size, path).toBeLessThan(limits.logBytes);
    }
  },
);
