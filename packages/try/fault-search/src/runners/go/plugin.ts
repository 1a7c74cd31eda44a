// Communicates with Corral's plug-in inside a Go test binary (plugins/go/testing.go). The two sides exchange
// files in a directory that is created for each run.
import { existsSync, mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { systemClock, tryOrUndefined } from '@corral/kit';
import { readOutput } from '../files.js';
import { parseFrames } from '../go-panic.js';
import type { Frame } from '../go-panic.js';
import type { PreparedRun } from '../runner.js';
import { identifyCaller } from './callers.js';
import type { PrintedLocation, SourceRoots } from './source.js';

export type PluginEvent = {
  readonly type: string;
  /** The time of the event, in milliseconds since the epoch. */
  readonly at: number;
  /** The location that Go prints for a failure. It is outside the functions that call `t.Helper()`. */
  readonly location: PrintedLocation;
  /** The failure message. It is empty for `t.Fail()` and `t.FailNow()`. */
  readonly message: string;
  readonly frames: readonly Frame[];
  /** Whether the failure occurred in a `testing/synctest` bubble. */
  readonly isInBubble: boolean;
};

export type Channel = Required<Pick<PreparedRun, 'findCaller'>> & {
  readonly env: Readonly<Record<string, string>>;
  events(): readonly PluginEvent[];
};

/**
 * How long to wait for a goroutine dump. The wait blocks all fault proxies in Corral's process, so a test
 * process that exceeds this timeout is not waited for again.
 */
const dumpTimeoutMs = 500;

/** Creates the channel for one run. Without a `testName`, the plug-in only dumps goroutines. */
export function openChannel(scratch: string, roots: SourceRoots, testName = ''): Channel {
  const directory = mkdtempSync(join(scratch, 'run-'));
  const read = (name: string): string =>
    tryOrUndefined(() => readOutput(join(directory, name))) ?? '';
  const requestFile = join(directory, 'dump-request');
  let isResponsive = true;
  return {
    env: { CORRAL_GO_DIRECTORY: directory, CORRAL_GO_TEST: testName },
    events: () => read('events').split('\x01').slice(0, -1).map(parseEvent),
    findCaller(request) {
      writeFileSync(requestFile, '');
      // Block the event loop, so that the request stays in flight. A dump takes about 3 ms.
      const sleeper = new Int32Array(new SharedArrayBuffer(4));
      const deadline = systemClock.now() + dumpTimeoutMs;
      while (isResponsive && existsSync(requestFile)) {
        Atomics.wait(sleeper, 0, 0, 1);
        isResponsive = systemClock.now() < deadline || !existsSync(requestFile);
      }
      return identifyCaller(isResponsive ? read('dump') : '', request, roots);
    },
  };
}

function parseEvent(record: string): PluginEvent {
  const [type = '', atNs, file = '', line, message = '', stack = ''] = record.split('\0');
  const [location, frames] = [{ file, line: Number(line) }, parseFrames(stack.split('\n'))];
  const isInBubble = /^goroutine \d+ \[[^\]]*synctest/.test(stack);
  return { type, at: Number(atNs) / 1e6, location, message, frames, isInBubble };
}
