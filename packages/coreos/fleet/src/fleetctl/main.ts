// The entry point of fleetctl.
import { spawn } from 'node:child_process';
import { waitForExitCode, localMachineId, systemClock } from '@corral/kit';
import type { BackgroundProcess } from './cli/context.js';
import { runFleetctl } from './run.js';

const interruptController = new AbortController();
process.once('SIGINT', () => {
  interruptController.abort(new Error('interrupted'));
  // Exit even if a request never gets a response.
  systemClock.setTimer(2_000, () => process.exit(130), { background: true });
});

function startProgram([name = '', ...args]: readonly string[]): BackgroundProcess {
  const child = spawn(name, args, { stdio: ['ignore', 'ignore', 'inherit'] });
  return { exitCode: waitForExitCode(child, name), stop: () => void child.kill() };
}

void runFleetctl(process.argv.slice(2), {
  stdout: (text) => void process.stdout.write(text),
  stderr: (text) => void process.stderr.write(text),
  input: process.stdin,
  output: process.stdout,
  environment: process.env,
  clock: systemClock,
  signal: interruptController.signal,
  runProgram: ([name = '', ...args]) =>
    waitForExitCode(spawn(name, args, { stdio: 'inherit' }), name),
  startProgram,
  machineId: localMachineId,
}).then((code) => {
  process.exitCode = code;
});
