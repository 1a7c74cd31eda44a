// The entry point of the coreos-cloudinit process.
import { fstatSync, writeSync } from 'node:fs';
import { setFlagsFromString } from 'node:v8';
import { runCloudinit } from './program/run.js';

const pendingWrites: Promise<unknown>[] = [];
/**
 * Writes directly to the file descriptor, because loading Node's streams takes longer than
 * validating most files. The stream is only used for data that cannot be written synchronously.
 */
const createWriter =
  (stream: 'stdout' | 'stderr', fd: number) =>
  (text: string): void => {
    let remaining = Buffer.from(text);
    try {
      while (remaining.length > 0) remaining = remaining.subarray(writeSync(fd, remaining));
    } catch {
      pendingWrites.push(new Promise((resolve) => process[stream].write(remaining, resolve)));
    }
  };

// Do not use top-level await here. The bundle runs from V8's code cache as a plain script, which
// does not allow it.
void runCloudinit(process.argv.slice(2), {
  stdout: createWriter('stdout', 1),
  stderr: createWriter('stderr', 2),
  /** Checks the file type first, because reading `process.stderr.isTTY` makes Node load all of its streams. */
  get isTerminal() {
    return fstatSync(2).isCharacterDevice() && process.stderr.isTTY;
  },
  environment: process.env,
  /**
   * Speeds up a short run with two V8 flags. The first turns off the optimizer, which would finish
   * too late to help. The second stops V8's young generation from growing, because reusing memory
   * is faster.
   */
  tuneForShortRun() {
    setFlagsFromString('--no-opt');
    setFlagsFromString('--semi-space-growth-factor=1');
  },
}).then(async (code) => {
  await Promise.all(pendingWrites);
  // Exit explicitly, or Node would first wait for V8 to finish its pending optimization jobs.
  process.exit(code);
});
