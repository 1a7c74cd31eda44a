// Provides the status and log of units as text. Local units are queried through systemd, and others
// through the fleetd on their machine.
import { spawn } from 'node:child_process';
import { text } from 'node:stream/consumers';
import type { Clock, DialMap } from '@corral/kit';
import { runProgram } from '@corral/units';
import type { LogOptions, UnitPlace, UnitReports } from '../api/extensions.js';
import { ApiRequests } from '../api/requests.js';

export type MachineReportsOptions = {
  readonly machineId: string;
  /** Returns another machine's address, or undefined if that machine is gone. */
  readonly addressOf: (machineId: string) => string | undefined;
  /** The port on which all machines serve reports to each other. 0 disables this. */
  readonly port: number;
  readonly dialMap: DialMap;
  readonly clock: Clock;
};

/** Needed because a partitioned machine does not respond at all. */
const answerMs = 5_000;
/** The exit code for a missing program, from both execFile and a shell. */
const noProgram = 127;

export class MachineReports implements UnitReports {
  readonly #options: MachineReportsOptions;

  constructor(options: MachineReportsOptions) {
    this.#options = options;
  }

  async status(at: UnitPlace, signal: AbortSignal): Promise<string | undefined> {
    if (at.machineId !== this.#options.machineId) {
      const answer = await this.#ask(at, 'status', signal);
      return answer === undefined ? undefined : text(answer);
    }
    const words = ['status', '--full', '--no-pager', '--', at.unit];
    const { code, output } = await runProgram('systemctl', words);
    return code === noProgram ? undefined : output;
  }

  async log(at: UnitPlace, options: LogOptions): Promise<AsyncIterable<string> | undefined> {
    const { lines, follow, signal } = options;
    if (at.machineId === this.#options.machineId) return readJournal(at.unit, options);
    return this.#ask(at, `log?lines=${lines}&follow=${follow}`, signal);
  }

  /** Returns undefined if the machine serves no reports, as is the case with the original fleetd. */
  async #ask(
    { unit, machineId }: UnitPlace,
    what: string,
    signal: AbortSignal,
  ): Promise<AsyncIterable<string> | undefined> {
    const { port, dialMap, addressOf, clock } = this.#options;
    const host = addressOf(machineId) ?? '';
    if (port === 0 || host === '') return undefined;
    const url = new URL(`http://${host.includes(':') ? `[${host}]` : host}:${port}`);
    const trace = (): undefined => undefined;
    const requests = new ApiRequests({
      address: { url, dialMap, tls: {} },
      takesStale: false,
      trace,
    });
    const silence = new AbortController();
    const timer = clock.setTimer(answerMs, () => silence.abort());
    const path = `/ext/v1/units/${encodeURIComponent(unit)}/${what}`;
    try {
      const either = AbortSignal.any([signal, silence.signal]);
      const answer = await requests.open('GET', path, { signal: either });
      answer.once('close', () => requests.close());
      if (answer.statusCode === 200) return answer.setEncoding('utf8') as AsyncIterable<string>;
      answer.destroy();
    } catch {
      requests.close();
    } finally {
      timer.cancel();
    }
    return undefined;
  }
}

/** Returns undefined if journalctl is not installed. */
async function readJournal(
  unit: string,
  { lines, follow, signal }: LogOptions,
): Promise<AsyncIterable<string> | undefined> {
  const words = ['--unit', unit, '--no-pager', '--lines', String(lines), '--output', 'short'];
  const child = spawn('journalctl', [...words, ...(follow ? ['--follow'] : [])], {
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  const isThere = await new Promise<boolean>((resolve) => {
    child.once('spawn', () => resolve(true)).once('error', () => resolve(false));
  });
  if (!isThere) return undefined;
  const end = (): void => void child.kill();
  signal.addEventListener('abort', end, { once: true });
  child.once('exit', () => signal.removeEventListener('abort', end));
  if (signal.aborted) end();
  return child.stdout.setEncoding('utf8') as AsyncIterable<string>;
}
