// Computes the environment that etcd2 actually gets on a node. Combines the cloud-config's `etcd2`
// section, drop-ins and unit files as systemd would, and adds the cluster's own overrides. Does no I/O.
import type { CloudConfig } from '@corral/cloudinit';
import { shippedUnits } from '@corral/images/shipped';
import {
  Unit,
  UnitError,
  parseEnvironment,
  parseEnvironmentFile,
  parseUnitFile,
} from '@corral/units';
import { getUserData } from '../plan/cloud-config.js';
import type { NodePlan } from '../plan/cluster-plan.js';
import { storeUnit } from './store-unit.js';

export type Variables = ReadonlyMap<string, string>;

export type StoreSettings = {
  /**
   * Which part of the cloud-config enables etcd: the `etcd2` section, or only a unit entry.
   * Undefined if the node does not run etcd.
   */
  readonly enabledBy: 'etcd2' | 'unit' | undefined;
  readonly variables: Variables;
  /** Why the discovery URL is invalid, such as `<token> was never filled in`. */
  readonly discoveryProblem?: string;
};

const storeUnits = [storeUnit, 'etcd.service'];
/** Caches `storeVariables`, because every status poll needs a node's URLs and parsing its unit is slow. */
const variablesCache = new WeakMap<NodePlan, Variables | undefined>();

/** Returns the settings from the cloud-config alone, without those that the cluster adds. */
export function storeSettings(node: NodePlan): StoreSettings {
  const data = getUserData(node);
  if (data.kind !== 'cloud-config') return { enabledBy: undefined, variables: new Map() };
  const { config } = data;
  const variables = readUnitEnvironment(storeUnit, config, node);
  if (config.etcd2.length > 0)
    return { enabledBy: 'etcd2', variables, ...findDiscoveryProblem(config, variables) };
  const isUnitStarted = config.units.some(
    ({ name, command, enable, mask }) =>
      storeUnits.includes(name) && !mask && (enable || /start/.test(command)),
  );
  return { enabledBy: isUnitStarted ? 'unit' : undefined, variables };
}

/** Reports a discovery URL that still contains a placeholder, unless a drop-in overrides it. */
function findDiscoveryProblem(
  { discovery }: CloudConfig,
  variables: Variables,
): { readonly discoveryProblem?: string } {
  const isInEffect =
    discovery.kind === 'unfilled' && discovery.value === variables.get('ETCD_DISCOVERY');
  return isInEffect ? { discoveryProblem: discovery.problem } : {};
}

/**
 * Returns the variables that the node's etcd gets, except those from `storeFileVariables`. Returns
 * undefined if the node does not run etcd. Empty values count as unset.
 */
export function storeVariables(node: NodePlan): Variables | undefined {
  return variablesCache.getOrInsertComputed(node, mergeVariables);
}

function mergeVariables(node: NodePlan): Variables | undefined {
  const { enabledBy, variables } = storeSettings(node);
  if (enabledBy === undefined) return undefined;
  const merged = { ...Object.fromEntries(variables), ...node.store, ...node.environment };
  return new Map(Object.entries(merged).filter(([, value]) => value !== ''));
}

/** Returns the `Environment=` variables of a unit and its drop-ins, as they would be on the node. */
function readUnitEnvironment(name: string, config: CloudConfig, node: NodePlan): Variables {
  const lines = loadUnit(name, config).list('Service', 'Environment');
  const values: Readonly<Record<string, string>> = {
    '%m': node.machineId,
    '%H': node.hostname,
    '%%': '%',
  };
  const expand = (word: string): string =>
    word.replace(/%./g, (specifier) => values[specifier] ?? specifier);
  return new Map(
    lines.flatMap(({ value }) => ignoringErrors(() => parseEnvironment(value, expand))),
  );
}

/**
 * Returns the variables from the etcd unit's `EnvironmentFile=`, for files that the cloud-config
 * writes. They override all other settings.
 */
export function storeFileVariables(node: NodePlan): Variables {
  const data = getUserData(node);
  if (data.kind !== 'cloud-config') return new Map();
  const { config } = data;
  const lines = loadUnit(storeUnit, config).list('Service', 'EnvironmentFile');
  const files = lines.map(({ value }) => {
    const path = value.replace(/^-/, '');
    return config.writeFiles.findLast((file) => file.path === path && file.encoding === '');
  });
  return new Map(files.flatMap((file) => parseEnvironmentFile(String(file?.content ?? ''))));
}

function loadUnit(unit: string, config: CloudConfig): Unit {
  const options = config.etcd2.map(({ variable, value }) => `Environment="${variable}=${value}"`);
  const entries = config.units.filter(({ name }) => name === unit);
  const main =
    entries.findLast(({ content }) => content !== '')?.content ?? shippedUnits[unit] ?? '';
  const dropIns = [
    { name: '20-cloudinit.conf', content: ['[Service]', ...options].join('\n') },
    ...entries.flatMap((entry) => entry.dropIns),
  ].sort((a, b) => (a.name < b.name ? -1 : 1));
  const assignments = [main, ...dropIns.map(({ content }) => content)].flatMap(parseLeniently);
  return new Unit(unit, assignments);
}

function parseLeniently(text: string): ReturnType<typeof parseUnitFile> {
  return [...ignoringErrors(() => parseUnitFile(text, ''))];
}

/** Treats invalid unit file text as empty, because systemd skips invalid lines instead of failing. */
function ignoringErrors<T>(read: () => readonly T[]): readonly T[] {
  try {
    return read();
  } catch (error) {
    if (error instanceof UnitError) return [];
    throw error;
  }
}
