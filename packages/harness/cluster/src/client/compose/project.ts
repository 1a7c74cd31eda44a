// Loads the Compose project of a spec: reads and checks it, provides its images, and translates it.
import { existsSync, realpathSync, statSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { connectEngine } from '@corral/images/engine';
import { isRootless, readEngineInfo } from '@corral/images';
import { ClusterError, escapeControls, tryOrUndefined } from '@corral/kit';
import type { Redactor } from '@corral/kit';
import { isDaemonListening } from '../../daemon/rpc/control-socket.js';
import type { ClusterPlan, ClusterSpec } from '../../model/plan/cluster-plan.js';
import { composeDiskPath, getDefaultComposeDisk } from '../../model/plan/compose-plan.js';
import type { ComposePlan } from '../../model/plan/compose-plan.js';
import { optionError } from '../../model/plan/option-error.js';
import { clusterOptions } from '../../model/plan/options.js';
import { parseDiskRules } from '../../model/plan/rule-syntax.js';
import { ClusterState, readPlans } from '../../model/state/cluster-state.js';
import { ComposeCli } from './compose-cli.js';
import type { CliOptions } from './compose-cli.js';
import { countReplicas, listServices } from './config.js';
import type { ComposeConfig } from './config.js';
import { requireConfinedConfig, requireConfinedSources } from './confinement.js';
import { listFindings } from './findings.js';
import { chooseHostPorts } from './host-ports.js';
import { provideImages } from './images.js';
import type { ImageOptions } from './images.js';
import { translateProject } from './translate.js';

export type ComposeOptions = CliOptions &
  ImageOptions & {
    /** Where the spec's cluster is stored, if it may exist. */
    readonly home?: string | undefined;
    /** Whether that cluster is about to be replaced. */
    readonly recreate?: boolean | undefined;
    /** Gets the services' variables and build arguments before the build, whose output may quote them. */
    readonly redactor?: Redactor | undefined;
  };

/** Returns `spec` with the translation of its Compose files. Throws ClusterError. */
export async function loadComposeProject(
  spec: ClusterSpec,
  options: ComposeOptions,
): Promise<ClusterSpec> {
  rejectConflicts(spec);
  const { composeRoot: root } = spec;
  const files = [spec.compose ?? []].flat().map(resolveFile);
  if (root !== undefined) requireConfinedSources(files, root);
  const cli = await ComposeCli.find(files, options);
  const { config, warnings: readWarnings } = await cli.readConfig();
  for (const [, { environment, build }] of listServices(config)) {
    for (const [name, value] of Object.entries({ ...environment, ...build?.args }))
      options.redactor?.addVariables({ [name]: value ?? undefined });
  }
  const { home = '', recreate = false } = options;
  const plans = home === '' ? [] : readPlans(home);
  const stored = plans.find(({ name }) => name === spec.name);
  const kept = recreate ? undefined : stored?.compose;
  const warnings = [
    ...readWarnings,
    ...listOverrideWarnings(files),
    ...checkConfig(config, files, kept),
  ];
  if (root !== undefined) requireConfinedConfig(config, root);
  const engine = await connectEngine(options.environment ?? {});
  const images = await provideImages(config, { ...options, engine, cli });
  const {
    workers,
    warnings: nodeWarnings,
    layout,
    ports,
    ...fields
  } = translateProject(config, images, kept);
  const publish = await chooseHostPorts(ports, {
    storedRules: stored?.publish,
    heldPorts: {
      own: await listHeldPorts(
        home,
        plans.filter((plan) => plan === stored),
      ),
      others: await listHeldPorts(
        home,
        plans.filter((plan) => plan !== stored),
      ),
    },
    warn: (text) => warnings.push(text),
  });
  const hasDisks = !isRootless(await readEngineInfo(engine));
  if (!hasDisks)
    warnings.push(
      'a rootless engine has no disks, so no power loss, disk fault or reset reaches the volumes',
    );
  const texts = [...new Set([...warnings, ...nodeWarnings])].map((text) => escapeControls(text));
  for (const text of texts) options.onProgress?.({ kind: 'warning', text });
  return {
    ...spec,
    ...fields,
    runtime: 'docker',
    workers: workers.length,
    publish,
    disk: spec.disk ?? (hasDisks ? [getDefaultComposeDisk(layout)] : []),
    composeProject: { files, root, workers, layout, warnings: texts },
  };
}

function rejectConflicts(spec: ClusterSpec): void {
  const conflicts = {
    '--runtime process': spec.runtime === 'process',
    '--central': spec.central !== 1,
    '--workers': spec.workers !== 0,
    '--preset': (spec.preset ?? 'plain') !== 'plain',
    '--cloud-config': Object.keys(spec.cloudConfigs).length > 0,
    '--mount': spec.mount !== undefined,
    '--load-image': spec.loadImage !== undefined,
    '--publish': spec.publish !== undefined,
  };
  const flags = Object.entries(conflicts).flatMap(([flag, isSet]) => (isSet ? flag : []));
  if (flags.length > 0) {
    throw new ClusterError(
      'E_CONFIG',
      `--compose cannot be combined with ${flags.join(' or ')}: the Compose file defines the nodes, which are containers`,
      {
        remedies: ['remove that option, and describe the services in the Compose file'],
      },
    );
  }
  const otherDisk = spec.disk?.find((text) =>
    parseDiskRules(text).some(
      ({ path, target }) => path !== composeDiskPath || target !== 'worker',
    ),
  );
  if (otherDisk === undefined) return;
  throw optionError('disk', otherDisk, 'with --compose, each node has one disk for all volumes', [
    'add a volume to the service, to put another directory on that disk',
    `use worker=${composeDiskPath}:SIZE to change its size`,
  ]);
}

/** Keeps a symlink to the file itself, because Compose resolves relative paths from the link's directory. */
function resolveFile(file: string): string {
  if (tryOrUndefined(() => statSync(file))?.isFile() === true)
    return join(realpathSync(dirname(file)), basename(file));
  throw optionError(
    'compose',
    file,
    `${resolve(file)} ${existsSync(file) ? 'is not a file' : 'does not exist'}`,
    ['name a Compose file, such as compose.yaml'],
  );
}

function listOverrideWarnings(files: readonly string[]): readonly string[] {
  return ['yaml', 'yml']
    .map((extension) => files[0]?.replace(/(?<=compose)\.ya?ml$/, `.override.${extension}`) ?? '')
    .filter((file) => !files.includes(file) && existsSync(file))
    .map((file) => `${basename(file)} is not used, unless you name it with a second --compose`);
}

/** Returns the warnings. Throws one ClusterError E_CONFIG with all errors. */
function checkConfig(
  config: ComposeConfig,
  files: readonly string[],
  stored: ComposePlan | undefined,
): readonly string[] {
  const names = files.map((file) => basename(file)).join(' with ');
  const count = listServices(config).reduce((sum, [, service]) => sum + countReplicas(service), 0);
  const { maximum = Infinity } = clusterOptions.workers.schema;
  if (count === 0 || count > maximum) {
    throw new ClusterError(
      'E_CONFIG',
      `${names} starts ${count} containers, but a cluster needs 1 to ${maximum}`,
      {
        remedies: ['change its services, or select their profiles with COMPOSE_PROFILES'],
      },
    );
  }
  const { errors, warnings } = listFindings(config, stored);
  if (errors.length === 0) return warnings;
  const lines = errors.map((line) => `\n  ${escapeControls(line)}`).join('');
  throw new ClusterError('E_CONFIG', `Corral cannot honor these parts of ${names}:${lines}`, {
    remedies: [
      'change the file, or override those keys in a second file: --compose FILE --compose OVERRIDES',
    ],
  });
}

async function listHeldPorts(
  home: string,
  plans: readonly ClusterPlan[],
): Promise<readonly number[]> {
  const lists = plans.map(async ({ name, ports = [], publishedPorts = [] }) =>
    (await isDaemonListening(new ClusterState(home, name)))
      ? [...ports, ...publishedPorts.map(({ hostPort }) => hostPort)]
      : [],
  );
  return (await Promise.all(lists)).flat();
}
