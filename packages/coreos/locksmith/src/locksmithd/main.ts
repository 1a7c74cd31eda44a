// Entry point of locksmithd.
import { execFile, spawn } from 'node:child_process';
import { promisify } from 'node:util';
import {
  connectToOwner,
  waitForExitCode,
  jsonLogger,
  localMachineId,
  randomPrng,
  streamLogWriter,
  systemClock,
} from '@corral/kit';
import { updateStatusFile } from '../update-status.js';
import type { Machine } from './daemon.js';
import { runLocksmithd } from './run.js';

const execFileAsync = promisify(execFile);
const stopController = new AbortController();
for (const name of ['SIGINT', 'SIGTERM'] as const) {
  process.once(name, () => stopController.abort(new Error(name)));
}

const machine: Machine = {
  async warnLoggedInUsers(message) {
    // If `who` is not installed, assume that there is nobody to warn.
    const { stdout } = await execFileAsync('who').catch(() => ({ stdout: '' }));
    if (stdout.trim() === '') return false;
    await execFileAsync('wall', [message]).catch(() => undefined);
    return true;
  },
  async reboot() {
    const command = spawn('systemctl', ['reboot'], { stdio: 'inherit' });
    const code = await waitForExitCode(command, 'systemctl');
    if (code !== 0) throw new Error(`systemctl reboot exited with ${code}`);
  },
};

const owner = connectToOwner(process.env, () => stopController.abort());
const stderr = streamLogWriter(process.stderr);
void runLocksmithd(process.argv.slice(2), {
  stdout: (text) => void process.stdout.write(text),
  stderr,
  logger: jsonLogger({ clock: systemClock, write: stderr }),
  environment: process.env,
  clock: systemClock,
  prng: randomPrng(),
  signal: stopController.signal,
  machine,
  machineId: localMachineId,
  statusFile: updateStatusFile,
  onProblem: (text) => owner.status(text),
}).then((code) => {
  process.exitCode = code;
  owner.close();
});
