// Units that append their own starts and stops to one file of the host, which all nodes mount. The file
// orders the events of all nodes, outlives a killed node, and costs the cluster nothing to read.
import { appendFileSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

export type UnitHistory = {
  readonly unit: string;
  /** The nodes that run the unit now. */
  readonly hosts: readonly string[];
  readonly startCount: number;
  /** Whether the unit ever started while another copy was running. */
  readonly hasOverlap: boolean;
  /** All events of the unit, for failure messages. */
  readonly description: string;
};

const nodeDir = '/opt/unit-log';
const recordCommand = (event: string): string =>
  `echo $$(date -u +%%T) ${event} %H %n >>${nodeDir}/events`;

export const loggingUnitText = `[Service]
ExecStart=/bin/sh -c '${recordCommand('started')}; exec sleep infinity'
ExecStopPost=/bin/sh -c '${recordCommand('stopped')}'
`;

export class UnitLog {
  readonly #units: readonly string[];
  readonly #dir = mkdtempSync(join(tmpdir(), 'corral-unit-log-'));
  readonly #file = join(this.#dir, 'events');
  readonly mount = `${this.#dir}:${nodeDir}:rw`;

  constructor(units: readonly string[]) {
    this.#units = units;
    appendFileSync(this.#file, '');
  }

  /** The units of a killed node cannot record their own end. */
  recordKill(node: string): void {
    const time = new Date().toISOString().slice(11, 19);
    for (const { unit, hosts } of this.read())
      if (hosts.includes(node)) appendFileSync(this.#file, `${time} killed ${node} ${unit}\n`);
  }

  read(): readonly UnitHistory[] {
    const lines = readFileSync(this.#file, 'utf8').split('\n');
    return this.#units.map((unit) =>
      replay(
        unit,
        lines.filter((line) => line.endsWith(` ${unit}`)),
      ),
    );
  }

  /** Describes the units that match `predicate`. */
  describe(predicate: (history: UnitHistory) => boolean): readonly string[] {
    return this.read()
      .filter(predicate)
      .map(({ description }) => description);
  }

  remove(): void {
    rmSync(this.#dir, { recursive: true, force: true });
  }
}

function replay(unit: string, lines: readonly string[]): UnitHistory {
  const hosts: string[] = [];
  const events: string[] = [];
  let startCount = 0;
  let hasOverlap = false;
  for (const line of lines) {
    const [time, event, node = ''] = line.split(' ');
    events.push(`${event} on ${node} at ${time}`);
    if (event === 'started') {
      startCount += 1;
      hasOverlap ||= hosts.length > 0;
      hosts.push(node);
    } else if (hosts.includes(node)) hosts.splice(hosts.indexOf(node), 1);
  }
  const description = `${unit}: ${events.join(', ') || 'never started'}`;
  return { unit, hosts, startCount, hasOverlap, description };
}
