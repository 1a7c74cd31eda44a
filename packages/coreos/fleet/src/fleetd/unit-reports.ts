// Provides the status and log of units as text. Local units are queried through systemd, and others
// through the fleetd on their machine.
import { spawn } from 'node:child_process';
import { text } from 'node:stream/consumers';
import type { Clock, DialMap } from '@corral/kit';
import { runProgram } from '@corral/units';
import type { LogOptions, UnitLocation, UnitReports } from '../api/extensions.js';
import { FleetApiClient } from '../api/api-client.js';
import { peerUrl } from '../peers/peer-url.js';

type MachineReportsOptions = {
  readonly machineId: string;
  /** Returns another machine's address, or undefined if that machine is gone. */
  readonly addressOf: (machineId: string) => string | undefined;
  /** The port on which all machines serve reports to each other. 0 disables this. */
  readonly port: number;
  readonly dialMap: DialMap;
  readonly clock: Clock;
};

/** How long to wait for another machine's fleetd. A partitioned machine never responds. */
const responseTimeoutMs = 5_000;
/** The exit code for a missing program, from both execFile and a shell. */
const commandNotFoundCode = 127;

export class MachineReports implements UnitReports {
  readonly #options: MachineReportsOptions;

  constructor(options: MachineReportsOptions) {
    this.#options = options;
  }

  async status(location: UnitLocation, signal: AbortSignal): Promise<string | undefined> {
    if (location.machineId !== this.#options.machineId) {
      const response = await this.#fetchRemote(location, 'status', signal);
      return response === undefined ? undefined : text(response);
    }
    const args = ['status', '--full', '--no-pager', '--', location.unit];
    const { code, output } = await runProgram('systemctl', args);
    return code === commandNotFoundCode ? undefined : output;
  }

  async log(
    location: UnitLocation,
    options: LogOptions,
  ): Promise<AsyncIterable<string> | undefined> {
    const { lines, follow, signal } = options;
    if (location.machineId === this.#options.machineId) return readJournal(location.unit, options);
    return this.#fetchRemote(location, `log?lines=${lines}&follow=${follow}`, signal);
  }

  /**
   * Fetches a report from another machine's fleetd. Returns undefined if that fleetd is unreachable
   * or serves no reports. The original fleetd serves none.
   */
  async #fetchRemote(
    { unit, machineId }: UnitLocation,
    endpoint: string,
    signal: AbortSignal,
  ): Promise<AsyncIterable<string> | undefined> {
    const { port, dialMap, addressOf, clock } = this.#options;
    const url = peerUrl(addressOf(machineId) ?? '', port);
    if (port === 0 || url === undefined) return undefined;
    const trace = (): undefined => undefined;
    const client = new FleetApiClient({
      address: { url, dialMap, tls: {} },
      acceptsStale: false,
      trace,
    });
    const timeout = new AbortController();
    const timer = clock.setTimer(responseTimeoutMs, () => timeout.abort());
    const path = `/ext/v1/units/${encodeURIComponent(unit)}/${endpoint}`;
    try {
      const combinedSignal = AbortSignal.any([signal, timeout.signal]);
      const response = await client.requestStream('GET', path, { signal: combinedSignal });
      response.once('close', () => client.close());
      if (response.statusCode === 200) return response.setEncoding('utf8') as AsyncIterable<string>;
      response.destroy();
    } catch {
      client.close();
    } finally {
      timer.cancel();
    }
    return undefined;
  }
}

/** Streams a local unit's log from journalctl. Returns undefined if journalctl is not installed. */
async function readJournal(
  unit: string,
  { lines, follow, signal }: LogOptions,
): Promise<AsyncIterable<string> | undefined> {
  const args = ['--unit', unit, '--no-pager', '--lines', String(lines), '--output', 'short'];
  const child = spawn('journalctl', [...args, ...(follow ? ['--follow'] : [])], {
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  const hasSpawned = await new Promise<boolean>((resolve) => {
    child.once('spawn', () => resolve(true)).once('error', () => resolve(false));
  });
  if (!hasSpawned) return undefined;
  const kill = (): void => void child.kill();
  signal.addEventListener('abort', kill, { once: true });
  child.once('exit', () => signal.removeEventListener('abort', kill));
  if (signal.aborted) kill();
  return child.stdout.setEncoding('utf8') as AsyncIterable<string>;
}
