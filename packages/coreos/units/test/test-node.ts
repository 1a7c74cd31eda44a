// Test fixtures that provide a temporary root directory for units and a supervisor on top of it.
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { poll, systemClock } from '@corral/kit';
import type { Clock } from '@corral/kit';
import { ManualClock, RecordingLog } from '@corral/kit/testing';
import { openUnitLogs } from '../src/control/unit-logs.js';
import type { NodeControl } from '../src/control/node-control.js';
import { openUnitFiles } from '../src/files/unit-file-commands.js';
import type { ProcessManager } from '../src/processes/processes.js';
import type { HostMapping } from '../src/services/command-builder.js';
import { Supervisor } from '../src/supervisor/supervisor.js';
import { FakePower } from '../src/testing/fake-power.js';
import { FakeProcesses } from './fake-processes.js';

export type TestNode = AsyncDisposable & {
  readonly path: string;
  readonly log: RecordingLog;
  /** The state changes so far, in order, each as "UNIT STATE". */
  readonly changes: readonly string[];
  readonly supervisor: Supervisor;
  /** The interface that the node's programs use. */
  readonly control: NodeControl;
  /** The "reboot" and "turn off" requests from the node's programs. */
  readonly powerRequests: readonly string[];
  writeFile(path: string, text: string): void;
  /** Writes a unit file to /etc/systemd/system. */
  writeUnit(name: string, text: string): void;
  stateOf(name: string): string | undefined;
  reasonOf(name: string): string | undefined;
  detailOf(name: string): string | undefined;
  logOf(name: string): string;
  /** Returns the active state and sub-state, such as "active running". */
  subStateOf(name: string): Promise<string>;
};

export const identityMapping: HostMapping = {
  specifiers: { hostname: 'n1.example', machineId: 'machine', bootId: 'boot' },
  baseEnvironment: { PATH: '/usr/bin:/bin' },
  mapEnvironment: (environment) => ({ ...environment }),
  resolveExecutable: (path) =>
    path.startsWith('/missing') ? undefined : { file: path, words: [] },
  isOwnServer: (path) => path === '/corral/server',
};

export function createTestNode(
  options: { clock?: Clock; processes?: ProcessManager; mapping?: HostMapping } = {},
): TestNode {
  const path = mkdtempSync(join(tmpdir(), 'corral-units-'));
  const log = new RecordingLog();
  const changes: string[] = [];
  const supervisor = new Supervisor({
    root: path,
    logFolder: join(path, 'logs'),
    mapping: options.mapping ?? identityMapping,
    clock: options.clock ?? systemClock,
    logger: log,
    onChange: (unit, state) => void changes.push(`${unit} ${state}`),
    ...(options.processes === undefined ? {} : { processes: options.processes }),
  });
  const writeFile = (file: string, text: string): void => {
    mkdirSync(dirname(join(path, file)), { recursive: true });
    writeFileSync(join(path, file), text);
  };
  const power = new FakePower();
  const find = (name: string) => supervisor.units().find((unit) => unit.name === name);
  return {
    path,
    log,
    changes,
    supervisor,
    control: {
      units: supervisor.manager,
      files: openUnitFiles(path),
      logs: openUnitLogs(join(path, 'logs')),
      power,
    },
    powerRequests: power.asked,
    writeFile,
    writeUnit: (name, text) => writeFile(`etc/systemd/system/${name}`, text),
    stateOf: (name) => find(name)?.state,
    reasonOf: (name) => find(name)?.reason,
    detailOf: (name) => find(name)?.detail,
    logOf: (name) => readFileSync(join(path, 'logs', `${name}.log`), 'utf8'),
    async subStateOf(name) {
      const [unit] = await supervisor.manager.states([name]);
      return `${unit!.activeState} ${unit!.subState}`;
    },
    async [Symbol.asyncDispose]() {
      await supervisor.killAll();
      rmSync(path, { recursive: true, force: true });
    },
  };
}

export type FakeNode = TestNode & {
  readonly processes: FakeProcesses;
  readonly clock: ManualClock;
};

/** Creates a node with the given unit files, fake processes and a manual clock. */
export function fakeNode(units: Readonly<Record<string, string>> = {}): FakeNode {
  const processes = new FakeProcesses();
  const clock = new ManualClock();
  const node = createTestNode({ processes, clock });
  for (const [name, text] of Object.entries(units)) node.writeUnit(name, text);
  return Object.assign(node, { processes, clock });
}

/** Creates a `fakeNode` with one unit, a.service, whose [Service] section has these lines. */
export function serviceNode(lines: string): FakeNode {
  return fakeNode({ 'a.service': `[Service]\n${lines}\n` });
}

/** Polls in real time, for tests with real processes. */
export async function waitUntil(description: string, check: () => boolean): Promise<void> {
  const attempt = (): true | undefined => check() || undefined;
  await poll(attempt, { clock: systemClock, timeoutMs: 20_000, intervalMs: 20, what: description });
}

export async function flushPromises(): Promise<void> {
  for (let i = 0; i < 20; i += 1) await new Promise((resolve) => setImmediate(resolve));
}
