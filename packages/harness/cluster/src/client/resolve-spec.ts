// Turns options into a complete spec, for every command, the fixtures and the library. In order of
// precedence, a value comes from the request, the cluster file, the environment, the existing
// cluster or the caller's defaults.
import { dirname } from 'node:path';
import { ClusterError } from '@corral/kit';
import { listValues, locateError } from '../model/cluster-file/cluster-file.js';
import type { ClusterFile } from '../model/cluster-file/cluster-file.js';
import { readClusterFile } from '../model/cluster-file/read.js';
import { readCloudConfig } from '../model/plan/cloud-config.js';
import type { ClusterPlan, ClusterSpec } from '../model/plan/cluster-plan.js';
import { inferNodeCounts, roles } from '../model/plan/node-slots.js';
import { omitEqualOptions, parseOptions } from '../model/plan/raw-options.js';
import type { RawOptions } from '../model/plan/raw-options.js';
import { splitEntry } from '../model/plan/option-types.js';
import { optionList, clusterOptions } from '../model/plan/options.js';
import type { SpecRequest } from '../model/plan/options.js';
import { constrainNodeCounts, presetLayouts } from '../model/plan/presets.js';
import { editUpCommands, readStoredOptions } from '../model/planner/up-command.js';
import type { PartialSpec } from '../model/planner/up-options.js';
import type { Environment } from '../model/runtime/provider.js';
import { chooseRuntime, defaultRuntime } from '../nodes/choose-runtime.js';
import type { ChosenRuntime } from '../nodes/choose-runtime.js';
import { formatRule } from '../model/plan/rule-syntax.js';
import type { ComposeOptions } from './compose/project.js';
import { resolveReplacements } from '../model/plan/replacements.js';

type SpecInputs = {
  /** The command or API that needs the spec, which determines the defaults. `corral try` also passes `run`. */
  readonly caller: 'up' | 'check' | 'run' | 'fixture' | 'library';
  readonly request: SpecRequest;
  readonly file?: ClusterFile | undefined;
  readonly environment?: Environment | undefined;
  /** The cluster that the spec will change. */
  readonly existing?: ClusterPlan | undefined;
  readonly isRunning?: boolean | undefined;
  /** Detects the runtime that the host offers. Defaults to `chooseRuntime`. */
  readonly detectRuntime?: (() => Promise<ChosenRuntime>) | undefined;
};

type Source = 'request' | 'file' | 'environment' | 'cluster';

export type ResolvedSpec = {
  readonly spec: ClusterSpec;
  readonly file: ClusterFile | undefined;
  /**
   * Where each value of the spec came from. The key is the option's flag. For an entry of a map, the entry's
   * name follows, as in `set max-txn-ops`. Default values are not listed.
   */
  readonly sources: ReadonlyMap<string, Source>;
  /** Why Corral chose the runtime. Empty if there was no choice. */
  readonly runtimeReason: string;
};

/**
 * Merges the inputs into a complete spec. Leaves validation to the planner. Throws UsageError, or
 * ClusterError E_CLOUD_CONFIG.
 */
export async function resolveSpec(inputs: SpecInputs): Promise<ResolvedSpec> {
  const { caller, request, file, existing, environment = {} } = inputs;
  const { values, sources } = mergeLayers(listLayers(inputs));
  const { name = 'default', cloudConfigs = {}, preset = 'plain', ignoreUnknown = false } = values;
  const layout = presetLayouts[preset];
  // Only `up` and the library get workers by default. With a cluster file, all callers do, because a file
  // must describe the same nodes for every caller.
  const hasWorkers = file !== undefined || caller === 'up' || caller === 'library';
  const baseCounts = existing
    ? readStoredOptions(existing)
    : { ...layout, ...(!hasWorkers && { workers: 0 }) };
  // The workers of a Compose project are added by `withComposeProject`.
  const counts =
    values.compose !== undefined
      ? { central: 1, workers: 0 }
      : constrainNodeCounts(preset, inferNodeCounts(baseCounts, cloudConfigs, existing?.nodes));
  const { runtime, why: runtimeReason } =
    selectRuntime({ ...inputs, request: values }) ??
    (await (inputs.detectRuntime?.() ?? chooseRuntime(environment)));
  const spec = {
    ...request,
    ...values,
    ...(values.replace &&
      resolveReplacements({
        ...values,
        ...(sources.get('store') === 'cluster' && { store: undefined }),
      })),
    name,
    runtime,
    central: values.central ?? counts.central,
    workers: values.workers ?? counts.workers,
    cloudConfigs,
    ignoreUnknown,
    ...(existing && {
      kept: roles.filter((role) => sources.get(`cloud-config ${role}`) === 'cluster'),
    }),
    ...(file && { clusterFile: file.path }),
    ...(file?.isConfined === true &&
      sources.get('subnet') === 'file' && { isSubnetConfined: true }),
    ...(file?.isConfined === true &&
      sources.get('compose') === 'file' && { composeRoot: dirname(file.path) }),
    ...(existing?.compose &&
      sources.get('compose') === 'cluster' && { composeRoot: existing.compose.root }),
  };
  return { spec, file, sources, runtimeReason };
}

/**
 * Translates the spec's Compose files, unless it has none or they have been translated. That builds and pulls their
 * images, except in a dry run. Throws ClusterError.
 */
export async function withComposeProject(
  spec: ClusterSpec,
  options: ComposeOptions,
): Promise<ClusterSpec> {
  if (spec.compose === undefined || spec.composeProject !== undefined) return spec;
  const { loadComposeProject } = await import('./compose/project.js');
  return loadComposeProject(spec, options);
}

/** Like `resolveSpec`, but first reads the cluster file that `config` names. */
export async function resolvePartialSpec(
  caller: 'fixture' | 'library',
  { config, ...request }: PartialSpec,
  environment?: Environment,
): Promise<ResolvedSpec> {
  const file = config === undefined ? undefined : await readClusterFile(config);
  return resolveSpec({ caller, request, file, environment });
}

/**
 * If `error` rejects a value from the cluster file, returns an error that points to the value's position in
 * that file. Otherwise, returns the error with shorter suggested commands, which omit the options that the
 * file already sets.
 */
export function explainSource(error: unknown, { file, sources }: ResolvedSpec): unknown {
  if (file === undefined || !(error instanceof ClusterError)) return error;
  const { flag = '', value = '' } = error.option ?? {};
  const source = sources.get(flag) ?? sources.get(`${flag} ${splitEntry(value)[0]}`);
  const entry = file.values[flag]?.findLast(({ text }) => text === value);
  if (source === 'file' && entry !== undefined) return locateError(file, entry.offset, error);
  const fileOptions = { store: ['corral'], ...listFileOptions(file) };
  return editUpCommands(error, ({ config, options }) =>
    config === file.path ? { options: omitEqualOptions(options, fileOptions) } : {},
  );
}

/**
 * Returns the runtime that the options, the existing cluster or the caller determine. Returns undefined if
 * the runtime depends on what the host offers.
 */
export function selectRuntime({
  caller,
  request,
  file,
  existing,
  environment,
}: SpecInputs): ChosenRuntime | undefined {
  const { runtime, preset = 'plain', loadImage = [], disk = [] } = request;
  if (runtime !== undefined && runtime !== 'auto') return { runtime, why: '' };
  if (presetLayouts[preset].runtime === 'docker')
    return { runtime: 'docker', why: `--preset ${preset} requires containers` };
  if (request.compose !== undefined) return { runtime: 'docker', why: '' };
  if (loadImage.length > 0) return { runtime: 'docker', why: '--load-image requires containers' };
  if (disk.length > 0) return { runtime: 'docker', why: '--disk requires containers' };
  if (request.subnet !== undefined && existing?.runtime !== 'docker')
    return { runtime: 'docker', why: '--subnet requires containers' };
  if (existing !== undefined) return { runtime: existing.runtime, why: '' };
  if (caller === 'up' || caller === 'check' || (caller === 'run' && runtime === 'auto'))
    return undefined;
  // Use the process runtime for `run` without a cluster file. There are no cloud-configs then, so the members
  // can be bare processes, which work on any system.
  if (caller === 'run' && file === undefined) return { runtime: 'process', why: '' };
  const prefersDocker = caller === 'fixture' && environment?.['CORRAL_RUNTIME'] === 'docker';
  return { runtime: prefersDocker ? 'docker' : defaultRuntime(), why: '' };
}

/** Returns the options from each source, in rising order of precedence: later layers override earlier ones. */
function listLayers(inputs: SpecInputs): ReadonlyMap<Source, SpecRequest> {
  const { caller, request, file, existing, isRunning, environment } = inputs;
  const fileRequest = file === undefined ? {} : parseFile(file);
  const { preset, runtime, compose = existing?.compose } = { ...fileRequest, ...request };
  const variable = environment?.['CORRAL_RUNTIME'] ?? '';
  const layers = new Map<Source, SpecRequest>();
  if (existing !== undefined) {
    // Omit the stored node counts and runtime from this layer. They serve only as defaults, because other
    // options may imply different values.
    const {
      central: _central,
      workers: _workers,
      runtime: _runtime,
      ...stored
    } = readStoredOptions(existing);
    layers.set('cluster', {
      ...stored,
      // Drop the stored `--from`, because the imported files may no longer exist.
      from: undefined,
      ...((preset ?? compose) !== undefined && { cloudConfigs: {} }),
      ...(existing.compose && { disk: existing.disk?.map(formatRule) }),
      // Drop the stored settings of a running cluster, because applying them again could undo the changes of
      // a concurrent command.
      ...(isRunning === true && { set: {} }),
    });
  }
  if (
    (caller === 'up' || caller === 'check') &&
    (runtime ?? compose) === undefined &&
    variable !== ''
  )
    layers.set('environment', {
      runtime: clusterOptions.runtime.parse([variable], 'CORRAL_RUNTIME'),
    });
  const programs = environment?.['CORRAL_REPLACE'] ?? '';
  if (caller === 'fixture' && programs !== '')
    layers.set('environment', {
      replace: clusterOptions.replace.parse(programs.split(/,(?=[\w-]+=)/), 'CORRAL_REPLACE'),
    });
  return layers.set('file', fileRequest).set('request', request);
}

function listFileOptions(file: ClusterFile): RawOptions {
  return Object.fromEntries(Object.keys(file.values).map((key) => [key, listValues(file, key)]));
}

function parseFile(file: ClusterFile): SpecRequest {
  return parseOptions(listFileOptions(file), (entries) =>
    Object.fromEntries(
      entries.map(splitEntry).map(([target, path]) => [target, readCloudConfig(path)]),
    ),
  );
}

/**
 * Merges the layers, and records the source of each value. A later layer replaces a list entirely, while maps
 * are merged entry by entry.
 */
function mergeLayers(
  layers: ReadonlyMap<Source, SpecRequest>,
): { readonly values: SpecRequest } & Pick<ResolvedSpec, 'sources'> {
  const values: Record<string, unknown> = {};
  const sources = new Map<string, Source>();
  for (const [source, layer] of layers) {
    for (const { field, flag, shape } of optionList.filter((option) => option.field in layer)) {
      const value = layer[field];
      values[field] = shape === 'map' ? Object.assign({}, values[field], value) : value;
      const keys =
        shape === 'map' ? Object.keys(value ?? {}).map((name) => `${flag} ${name}`) : [flag];
      for (const key of keys) sources.set(key, source);
    }
  }
  return { values, sources };
}
