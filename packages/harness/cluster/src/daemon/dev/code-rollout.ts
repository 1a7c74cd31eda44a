// Rolls out one program's code to the running nodes, one at a time, or to the cluster's discovery
// service.
import { ClusterError } from '@corral/kit';
import { runRollout } from '../rollout/rollout.js';
import type { RolloutResult } from '../rollout/rollout.js';
import type { Version } from '../rollout/node-change.js';
import type { RolloutEnvironment } from '../rollout/environment.js';
import { waitForDebuggers } from '../rollout/wait-for-debuggers.js';
import { CodeChange, prepareCode, toCodeVersion } from './code-change.js';
import type { CodeChangeOptions } from './code-change.js';
import { discoveryName } from '../../model/installation/components.js';
import type { Component } from '../../model/installation/components.js';
import type { Inspector } from './inspector-relays.js';
import { restartDiscovery } from './restart-discovery.js';
import { startForDebugger } from './start-for-debugger.js';
import type { DiscoveryHandle } from '../../model/runtime/runtime.js';
import { readCode, removeCode, writeCode } from '../../model/installation/code-files.js';

export type CodeRolloutReport = RolloutResult & {
  readonly component: Component['name'];
  readonly program: string;
  /** The code's hash, or null for the installed code. */
  readonly code: Version;
  /** The addresses at which debuggers can attach. Set only if inspectors were requested. */
  readonly inspectors?: readonly Inspector[];
};

export type CodeRolloutRequest = CodeChangeOptions & {
  /** The nodes to update. Undefined means all nodes that run the component. */
  readonly names: readonly string[] | undefined;
};

/**
 * Deploys a program's code to the nodes, or removes deployed code. Throws ClusterError E_FAILED or
 * E_NO_QUORUM if it fails before changing a node, and E_DEV_WORSE afterwards.
 */
export async function rollOutCode(
  request: CodeRolloutRequest,
  rolloutEnv: RolloutEnvironment,
): Promise<CodeRolloutReport> {
  const { component, text, names } = request;
  const change = new CodeChange(request, rolloutEnv.clock);
  // When removing deployed code (`text` is undefined), accept nodes in any state, even those that are down.
  const result = await runRollout(change, { names, inAnyState: text === undefined }, rolloutEnv);
  const { nodes, skipped, ms } = result;
  const { name, program } = component;
  return { component: name, program, code: change.version, nodes, skipped, ms };
}

/**
 * Restarts the cluster's discovery service, which does not run on a node, with new code. If that
 * fails, restarts it with the previous code and throws ClusterError E_DEV_WORSE. Throws E_FAILED if
 * the runtime cannot change the service's code.
 */
export async function rollOutDiscovery(
  request: CodeRolloutRequest,
  discovery: DiscoveryHandle,
  rolloutEnv: Pick<RolloutEnvironment, 'clock' | 'emit' | 'debuggers' | 'signal'>,
): Promise<CodeRolloutReport> {
  if (await waitForDebuggers(rolloutEnv)) rolloutEnv.signal.throwIfAborted();
  const { component, inspectBrk = false } = request;
  const text = prepareCode(discovery, request);
  const { devDir, inspectorAccess: access } = discovery;
  const { program } = component;
  const report = { component: component.name, program, code: toCodeVersion(text), skipped: [] };
  if (devDir === undefined) {
    if (text === undefined) return { ...report, nodes: [], ms: 0 };
    throw new ClusterError('E_FAILED', `this runtime cannot change the code of ${program}`);
  }
  const previousCode = readCode(devDir, program);
  const versions = {
    node: discoveryName,
    was: toCodeVersion(previousCode),
    now: toCodeVersion(text),
  };
  if (previousCode === text && !inspectBrk)
    return { ...report, nodes: [{ ...versions, ms: 0 }], ms: 0 };
  const install = (code: string | undefined): void =>
    code === undefined ? removeCode(devDir, program) : writeCode(devDir, program, code);
  const change = {
    title: `${component.name} ${versions.now ?? ''}`,
    noun: 'code',
    summary: `${versions.was ?? 'installed code'} → ${versions.now ?? 'installed code'}`,
    apply: () => install(text),
    start: () => {
      if (!inspectBrk || text === undefined || access === undefined) return discovery.start();
      const start = (): Promise<void> => discovery.start({ waitsForDebugger: true });
      return startForDebugger({ program, text, access, install, start, clock: rolloutEnv.clock });
    },
    undo: () => install(previousCode),
  } as const;
  const ms = await restartDiscovery(change, discovery, rolloutEnv);
  return { ...report, nodes: [{ ...versions, ms }], ms };
}
