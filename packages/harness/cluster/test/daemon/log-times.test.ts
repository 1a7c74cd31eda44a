// Tests the times that readers give to log lines without a timestamp, from the daemon's samples of the log.
import { appendFileSync, mkdirSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { rotateLog } from '@corral/kit';
import { ManualClock, RecordingLog } from '@corral/kit/testing';
import { expect, it, onTestFinished } from 'vitest';
import { LogLimiter } from '../../src/daemon/log-limiter.js';
import { ClusterState } from '../../src/model/state/cluster-state.js';
import type { LogLine } from '../../src/nodes/access/log-lines.js';
import { LogTail } from '../../src/nodes/process/log-tail.js';
import { createTempDir } from '../support/temp-dir.js';

const toTime = (second: number): string => new Date(second * 1_000).toISOString();
const toStamped = (second: number): string => `{"time":"${toTime(second)}"}\n`;
const toSeconds = (lines: readonly LogLine[]): readonly number[] =>
  lines.map(({ time }) => Date.parse(time) / 1_000);

/** Starts a daemon's limiter on a log that holds `initialText`. `write` appends at a given wall time. */
function createLog(initialText = '') {
  const state = new ClusterState(createTempDir(), 'k');
  mkdirSync(state.nodeLogs('n1'), { recursive: true });
  const path = join(state.nodeLogs('n1'), 'a.service.log');
  if (initialText !== '') writeFileSync(path, initialText);
  const clock = new ManualClock();
  const limiter = new LogLimiter({ state, clock, logger: new RecordingLog() });
  onTestFinished(() => limiter.close());
  const write = (second: number, text: string, writeFile = appendFileSync): void => {
    writeFile(path, text);
    utimesSync(path, second, second);
  };
  return {
    path,
    write,
    async writeAndSample(...args: Parameters<typeof write>) {
      write(...args);
      // The event loop polls for file events between two immediates.
      await setImmediate();
      await setImmediate();
      await clock.advance(200);
    },
    readSeconds: async () => toSeconds(await new LogTail('n1', path).more()),
  };
}

it('gives each plain line the time at which it was written', async () => {
  const log = createLog();
  await log.writeAndSample(10, toStamped(10));
  await log.writeAndSample(20, 'one\n');
  await log.writeAndSample(30, 'two\nthree\n');

  expect(await log.readSeconds()).toEqual([10, 20, 30, 30]);
});

it('gives a follower the time of a line that the daemon has not sampled yet', async () => {
  const log = createLog();
  await log.writeAndSample(10, toStamped(10));
  const follower = new LogTail('n1', log.path, { since: toTime(15) });
  await follower.more();

  log.write(20, 'new\n');

  expect(toSeconds(await follower.more())).toEqual([20]);
});

it('keeps a stack trace before the exit that the same sample covers', async () => {
  const log = createLog();
  await log.writeAndSample(10, toStamped(10));
  await log.writeAndSample(21, `Error: boom\n    at main (a.js:1:1)\n${toStamped(20)}`);

  expect(await log.readSeconds()).toEqual([10, 20, 20, 20]);
});

it('gives an unterminated line the time of its last text', async () => {
  const log = createLog();
  await log.writeAndSample(10, `${toStamped(10)}last`);
  await log.writeAndSample(20, ' words');
  const tail = new LogTail('n1', log.path);
  await tail.more();
  expect(toSeconds(tail.remainder())).toEqual([20]);

  await log.writeAndSample(30, `\n${toStamped(30)}`);

  expect(await log.readSeconds()).toEqual([10, 20, 30]);
});

it('selects the last lines with a filter on these times', async () => {
  const log = createLog();
  await log.writeAndSample(10, `${toStamped(10)}old\n`);
  await log.writeAndSample(20, 'one\ntwo\n');
  await log.writeAndSample(30, toStamped(30));
  const since = toTime(15);
  const last = { count: 2, fits: ({ time }: Pick<LogLine, 'time'>) => time >= since };

  const lines = await new LogTail('n1', log.path, { since, last }).more();

  expect(toSeconds(lines)).toEqual([20, 30]);
});

it('keeps the times across a rotation', async () => {
  const log = createLog();
  for (const second of [10, 20, 30]) await log.writeAndSample(second, `line ${second}\n`);
  rotateLog(log.path, 16);
  await log.writeAndSample(40, 'line 40\n');

  const [, ...afterDropNotice] = await log.readSeconds();

  expect(afterDropNotice).toEqual([20, 30, 40]);
});

it('gives the new time to a line that replaces the log, as with >/dev/stdout', async () => {
  const log = createLog();
  await log.writeAndSample(10, toStamped(10));

  for (const second of [20, 30]) {
    await log.writeAndSample(second, 'tick\n', writeFileSync);
    expect(await log.readSeconds()).toEqual([second]);
  }
});

it('lets the plain lines that an earlier release logged inherit a timestamp', async () => {
  const log = createLog(`${toStamped(10)}old\n`);
  await log.writeAndSample(30, 'new\n');

  expect(await log.readSeconds()).toEqual([10, 10, 30]);
});
