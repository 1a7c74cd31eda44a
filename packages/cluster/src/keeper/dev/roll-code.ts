// Rolls out one program's code to the running nodes, one at a time, or to the cluster's discovery
// service.
import { ClusterError, errorMessage } from '@corral/kit';
import { rollNodes } from '../rolling/roll.js';
import type { Rolled } from '../rolling/roll.js';
import type { Version } from '../rolling/change.js';
import type { RollWorld } from '../rolling/world.js';
import { CodeChange, codeName } from './code-change.js';
import type { CodeChangeOptions } from './code-change.js';
import type { Component } from './components.js';
import type { DiscoveryHandle } from '../../model/runtime/runtime.js';
import { readCode, removeCode, writeCode } from '../../model/programs/code-files.js';

export type RollReport = Rolled & {
  readonly component: Component['name'];
  readonly program: string;
  /** The code's hash, or null for the installed code. */
  readonly code: Version;
};

export type RollRequest = CodeChangeOptions & {
  /** The nodes to update. Undefined means all nodes that run the component. */
  readonly names: readonly string[] | undefined;
};

/** Throws ClusterError E_FAILED or E_NO_QUORUM before any node is changed, and E_DEV_WORSE afterwards. */
export async function rollCode(request: RollRequest, world: RollWorld): Promise<RollReport> {
  const { component, text, names } = request;
  const change = new CodeChange(request);
  // Deployed code can be removed from a node in any state.
  const rolled = await rollNodes(change, { names, inAnyState: text === undefined }, world);
  const { nodes, skipped, ms } = rolled;
  const { name, program } = component;
  return { component: name, program, code: change.version, nodes, skipped, ms };
}

const name = 'discovery';

/**
 * Restarts the cluster's discovery service, which does not run on a node, with new code. If that
 * fails, restarts it with the previous code and throws ClusterError E_DEV_WORSE. Throws E_FAILED if
 * the runtime cannot change the service's code.
 */
export async function rollDiscovery(
  { component, text }: RollRequest,
  discovery: DiscoveryHandle,
  { clock, emit }: Pick<RollWorld, 'clock' | 'emit'>,
): Promise<RollReport> {
  const { devFolder } = discovery;
  const { program } = component;
  const begun = clock.now();
  const report = { component: component.name, program, code: codeName(text), skipped: [] };
  if (devFolder === undefined) {
    if (text === undefined) return { ...report, nodes: [], ms: 0 };
    throw new ClusterError('E_FAILED', `this runtime cannot change the code of ${program}`);
  }
  const had = readCode(devFolder, program);
  const names = { node: name, was: codeName(had), now: codeName(text) };
  if (had === text) return { ...report, nodes: [{ ...names, ms: 0 }], ms: 0 };
  const wasRunning = discovery.url !== undefined;
  const apply = async (code: string | undefined): Promise<void> => {
    if (code === undefined) removeCode(devFolder, program);
    else writeCode(devFolder, program, code);
    await discovery.stop();
    if (wasRunning) await discovery.start();
  };
  emit({ kind: 'step', name, state: 'started' });
  try {
    await apply(text);
  } catch (error) {
    const told = await apply(had).then(
      () => 'the previous code was restored',
      (again: unknown) => `it also failed to start with the previous code: ${errorMessage(again)}`,
    );
    throw new ClusterError(
      'E_DEV_WORSE',
      `${component.name} ${names.now ?? ''} failed to start: ${errorMessage(error)}; ${told}`,
      { cause: error },
    );
  }
  const ms = Math.round(clock.now() - begun);
  const words = `${names.was ?? 'installed code'} → ${names.now ?? 'installed code'}`;
  emit({ kind: 'step', name, state: 'done', ms, text: `${words} · ${discovery.url ?? 'stopped'}` });
  return { ...report, nodes: [{ ...names, ms }], ms };
}
