// Starts a single process node with units that the test defines, and without etcd or a daemon.
import { mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { poll, systemClock } from '@corral/kit';
import { RecordingLog, uniqueProcessNumber } from '@corral/kit/testing';
import { onTestFinished } from 'vitest';
import type { ClusterPlan, NodePlan } from '../../src/model/plan/cluster-plan.js';
import { findInstallation } from '../../src/model/installation/installation.js';
import { NamespaceSupport } from '../../src/nodes/process/sandbox/node-sandbox.js';
import { caCertPath } from '../../src/nodes/process/environment/node-environment.js';
import { ProcessNode } from '../../src/nodes/process/node.js';
import type { ProcessNodeOptions } from '../../src/nodes/process/node-options.js';
import type { NodeHandle, NodeUnitInfo } from '../../src/model/runtime/runtime.js';
import { ClusterState } from '../../src/model/state/cluster-state.js';
import { testPlan } from './plan.js';

export type TestNode = {
  readonly node: NodeHandle;
  readonly namespaceSupport: NamespaceSupport;
  readonly root: string;
  readonly home: string;
  readonly unit: (name: string) => Promise<NodeUnitInfo | undefined>;
  /** Returns the output of a unit's programs, without the supervisor's own lines. */
  readonly log: (unit: string) => string;
  readonly waitForLog: (unit: string, text: string | RegExp) => Promise<string>;
};

export type TestNodeOptions = {
  readonly sandboxError?: string;
  readonly prepareFiles?: (root: string) => void;
  /** Set to false to simulate a kernel that does not allow overlay file systems. */
  readonly overlays?: boolean;
  readonly onServing?: ProcessNodeOptions['onServing'];
};
export type StartNode = typeof startNode;

/** Test files run concurrently, so each process gets its own address range. */
const network = `127.9.${1 + (await uniqueProcessNumber())}.`;

/**
 * Starts a node and all its `units`. For a plain name such as `web`, the value is the body of a
 * [Service] section. For a name with a type, such as `web.socket`, it is a complete unit file.
 */
export async function startNode(
  units: Readonly<Record<string, string>>,
  extraYaml = '',
  options: TestNodeOptions = {},
): Promise<TestNode> {
  const home = mkdtempSync(join(tmpdir(), 'corral-inside-'));
  const text = `#cloud-config\n${extraYaml}\ncoreos:\n  units:\n${Object.entries(units)
    .map(([name, service]) => {
      const isFullUnit = name.includes('.');
      const content = isFullUnit ? service : `[Service]\n${service}`;
      const lines = content.split('\n').map((line) => `        ${line}\n`);
      return `    - name: ${isFullUnit ? name : `${name}.service`}\n      command: start\n      content: |\n${lines.join('')}`;
    })
    .join('')}`;
  const planText = JSON.stringify(testPlan({ name: 'a' }, { number: 9 }));
  const plan = JSON.parse(planText.replaceAll('127.9.0.', network)) as ClusterPlan;
  const state = new ClusterState(home, 'a');
  state.writePlan(plan);
  writeFileSync(caCertPath(state.dir), 'certificate\n');
  const nodePlan: NodePlan = { ...plan.nodes[0]!, cloudConfig: { file: 'n.yaml', text } };
  const namespaceSupport = new NamespaceSupport();
  namespaceSupport.deniedReason = options.sandboxError;
  options.prepareFiles?.(state.nodeRoot('n1'));
  const node = new ProcessNode({
    plan,
    node: nodePlan,
    nodes: () => [nodePlan, { ...nodePlan, hostname: 'other', address: `${network}2` }],
    namespaceSupport,
    overlays: options.overlays ?? true,
    root: state.nodeRoot('n1'),
    logDir: state.nodeLogs('n1'),
    clusterDir: state.dir,
    programs: findInstallation().programs,
    programsFingerprint: () => '',
    storeBuildId: () => undefined,
    nodeBinary: process.execPath,
    hostPath: process.env['PATH'] ?? '',
    onShutdown: () => undefined,
    discoveryProxy: () => '127.0.0.1:1',
    clock: systemClock,
    logger: new RecordingLog(),
    onStoreChange: () => Promise.resolve(),
    onServing: options.onServing ?? (() => Promise.resolve()),
  });
  onTestFinished(async () => {
    await node.kill();
    state.remove();
    rmSync(home, { recursive: true });
  });
  await node.start();
  const log = (unit: string): string => {
    try {
      const text = readFileSync(join(state.nodeLogs('n1'), `${unit}.service.log`), 'utf8');
      return text.replace(/^\{"time":.*"pkg":"units".*\n/gm, '');
    } catch {
      return '';
    }
  };
  return {
    node,
    namespaceSupport,
    home,
    root: state.nodeRoot('n1'),
    log,
    unit: async (name) =>
      (await node.inspect()).units.find((unit) => unit.name === `${name}.service`),
    waitForLog: (unit, expected) =>
      poll(
        () => {
          const text = log(unit);
          const matches =
            typeof expected === 'string' ? text.includes(expected) : expected.test(text);
          return Promise.resolve(matches ? text : undefined);
        },
        {
          clock: systemClock,
          timeoutMs: 30_000,
          intervalMs: 20,
          what: `${unit} to log the expected text`,
        },
      ),
  };
}

export function waitUntil(
  description: string,
  check: () => boolean | Promise<boolean>,
): Promise<unknown> {
  return poll(async () => ((await check()) ? true : undefined), {
    clock: systemClock,
    timeoutMs: 30_000,
    intervalMs: 20,
    what: description,
  });
}

export function oneshot(...commands: readonly string[]): string {
  return ['Type=oneshot', ...commands.map((command) => `ExecStart=${command}`)].join('\n');
}

/** Returns the PIDs of the host processes with exactly this command line. */
export function findProcesses(commandLine: string): readonly number[] {
  return readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .filter((pid) => {
      try {
        return (
          readFileSync(`/proc/${pid}/cmdline`, 'utf8').replaceAll('\0', ' ').trim() === commandLine
        );
      } catch {
        return false;
      }
    })
    .map(Number);
}

/** Returns the PIDs of the host processes that have a mount from under `dir`. */
export function findProcessesMounting(dir: string): readonly string[] {
  return readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .filter((pid) => {
      try {
        // Match only the directory's base name, which is unique. Its full path differs in other
        // mount namespaces.
        return readFileSync(`/proc/${pid}/mountinfo`, 'utf8').includes(basename(dir));
      } catch {
        return false;
      }
    });
}

let sleepCount = 0;
/** Each call uses a unique duration, so that the process can be found by its command line. */
export const longSleep = (): string => `sleep ${10_000 + (sleepCount += 1)}.${process.pid}`;
