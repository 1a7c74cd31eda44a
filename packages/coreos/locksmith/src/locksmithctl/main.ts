// Entry point of locksmithctl.
import { spawn } from 'node:child_process';
import { waitForExitCode, localMachineId, randomPrng, systemClock } from '@corral/kit';
import { updateStatusFile } from '../update-status.js';
import { runLocksmithctl } from './run.js';

const interruptController = new AbortController();
process.once('SIGINT', () => interruptController.abort(new Error('interrupted')));

void runLocksmithctl(process.argv.slice(2), {
  stdout: (text) => void process.stdout.write(text),
  stderr: (text) => void process.stderr.write(text),
  environment: process.env,
  clock: systemClock,
  prng: randomPrng(),
  signal: interruptController.signal,
  isRoot: process.geteuid?.() === 0,
  statusFile: updateStatusFile,
  machineId: localMachineId,
  runProgram: ([name = '', ...args]) =>
    waitForExitCode(spawn(name, args, { stdio: 'inherit' }), name),
}).then((code) => {
  process.exitCode = code;
});
