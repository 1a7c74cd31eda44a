// Turns the command line and environment into an immutable configuration, or into an error message
// and exit code. Flags override environment variables, which override defaults. The values are then
// converted and validated. Error messages match etcd 2.3.8.
import { parseGoBoolean } from '@corral/kit';
import { readProxySettings } from '@corral/proxy/flags';
import {
  Refused,
  checkBootstrapFlags,
  readDataDir,
  readFlags,
  readInitialCluster,
  readListenConfig,
  readLogConfig,
  peekFlag,
  createFlagReader,
  flagVerificationError,
} from '@corral/server-kit';
import type {
  CollectedFlags,
  ConfigFile,
  Environment,
  FlagsResult,
  ProgramSpec,
  FlagReader,
} from '@corral/server-kit';
import { catchUpEntries } from '../disk/storage.js';
import type { RequestLimits } from './limits.js';
import { defaultWatchHistory } from './limits.js';
import { changedFeatures, features, parseFeatureGates } from './features.js';
import { etcd2, etcd2WithV3, withEtcd3Defaults } from './flags.js';
import { readV3Settings } from './v3-settings.js';

/** The `read…` functions below define and document its fields. */
export type ServerConfig = Readonly<ReturnType<typeof buildConfig>>;

type ConfigResult = FlagsResult<ServerConfig>;

/**
 * Returns the configuration, or a message and an exit code: 0 for help and version, 2 for an
 * unknown flag or a malformed value, and 1 for conflicting or unsupported settings.
 */
export function readConfig(
  args: readonly string[],
  environment: Environment,
  baseProgram: ProgramSpec = etcd2,
  file?: ConfigFile,
): ConfigResult {
  const program = selectProgramVariant(baseProgram, args, environment);
  return readFlags({ program, words: args, environment, file }, (collected) => {
    const notices = [...collected.notices, ...checkFeatureGates(collected)];
    const config = buildConfig(program, { ...collected, notices });
    validateConfig(collected, config);
    return config;
  });
}

/**
 * Two etcd2 flags affect how the others are parsed: `--enable-v3` adds the flags of etcd 3.6, and
 * `--defaults` selects the default values.
 */
function selectProgramVariant(
  program: ProgramSpec,
  args: readonly string[],
  environment: Environment,
): ProgramSpec {
  if (program !== etcd2) return program;
  const flagValue = (name: string): string => peekFlag(name, etcd2WithV3, args, environment) ?? '';
  const apiVariant = parseGoBoolean(flagValue('enable-v3')) === true ? etcd2WithV3 : etcd2;
  return flagValue('defaults') === '3.6' ? withEtcd3Defaults(apiVariant) : apiVariant;
}

/**
 * Validates `--feature-gates`, and returns a notice for each changed gate that has no effect in
 * Corral. Throws `Refused` for unsupported or conflicting gates.
 */
function checkFeatureGates({ values, given: explicitFlags }: CollectedFlags): readonly string[] {
  const text = values.get('feature-gates') ?? '';
  const requestedGates = parseFeatureGates(text);
  const legacyFlagFeatures = features.filter(({ legacyFlag = '' }) =>
    explicitFlags.has(legacyFlag),
  );
  const conflict = legacyFlagFeatures.find(({ name }) => requestedGates.has(name));
  if (conflict !== undefined) {
    const bothFlags = `--${conflict.legacyFlag ?? ''} and --feature-gates=${conflict.name}`;
    throw new Refused(
      1,
      `cannot specify both flags: ${bothFlags} at the same time. Use only --feature-gates`,
    );
  }
  const isEnabled = (name: string): boolean =>
    requestedGates.get(name) ??
    legacyFlagFeatures.some(
      (feature) =>
        feature.name === name && parseGoBoolean(values.get(feature.legacyFlag ?? '') ?? ''),
    );
  if (isEnabled('LeaseCheckpointPersist') && !isEnabled('LeaseCheckpoint')) {
    const requirement = 'requires enabling feature gate LeaseCheckpoint';
    throw new Refused(1, `enabling feature gate LeaseCheckpointPersist ${requirement}`);
  }
  return changedFeatures(text).map(({ name, value, noEffectReason, unsupportedReason }) => {
    const flag = `--feature-gates=${name}=${value}`;
    if (unsupportedReason === undefined) return `${flag} has no effect: ${noEffectReason ?? ''}`;
    throw new Refused(1, `${flag} is not supported: ${unsupportedReason}. Remove it`);
  });
}

function buildConfig(program: ProgramSpec, collected: CollectedFlags) {
  const settings = createFlagReader(collected);
  const warnings = [...collected.warnings];
  return {
    ...readStorageSettings(settings, warnings),
    ...readLogConfig(settings, warnings),
    ...readListenConfig(settings, program, warnings),
    ...readClusterSettings(settings, program),
    ...readProxySettings(settings),
    ...readApiSettings(settings, program),
    ...readProcessSettings(settings),
    limits: readLimits(settings),
    warnings,
    /** Informational messages for the log, such as which environment variables were used. */
    notices: collected.notices,
  };
}

function readStorageSettings(settings: FlagReader, warnings: string[]) {
  const { optional, number, isOn: isEnabled } = settings;
  return {
    dataDir: readDataDir(settings, warnings),
    walDir: optional('wal-dir'),
    /** Path of a backup, data directory or snapshot that a new cluster is seeded from. */
    initialData: optional('initial-data'),
    bumpRevision: number('bump-revision'),
    snapshotCount: number('snapshot-count'),
    /** How many entries the log retains after a snapshot. etcd 2.3 has no flag for it. */
    keptEntries:
      optional('snapshot-catchup-entries') === undefined
        ? catchUpEntries
        : number('snapshot-catchup-entries'),
    maxSnapshots: number('max-snapshots'),
    maxWals: number('max-wals'),
    diskReserveBytes: number('disk-reserve'),
    /** Only takes effect if the member already has data. */
    forceNewCluster: isEnabled('force-new-cluster'),
  } as const;
}

function readClusterSettings(settings: FlagReader, program: ProgramSpec) {
  const { text, given: explicitFlags, optional, number, isOn: isEnabled, urls } = settings;
  const name = text('name');
  const initialAdvertisePeerUrls = urls('initial-advertise-peer-urls');
  const initialClusterText = explicitFlags.has('initial-cluster')
    ? text('initial-cluster')
    : program.name === 'etcd'
      ? initialAdvertisePeerUrls.map((url) => `${name}=${url}`).join(',')
      : text('initial-cluster').replaceAll('default=', `${name}=`);
  return {
    name,
    heartbeatMs: number('heartbeat-interval'),
    electionMs: number('election-timeout'),
    initialAdvertisePeerUrls,
    initialCluster: readInitialCluster(initialClusterText),
    initialClusterText,
    initialClusterState: text('initial-cluster-state') === 'existing' ? 'existing' : 'new',
    initialClusterToken: text('initial-cluster-token'),
    advertiseClientUrls: urls('advertise-client-urls'),
    /** Whether `--advertise-client-urls` was set. If not, a member that uses discovery derives the URLs itself. */
    advertiseClientUrlsGiven: explicitFlags.has('advertise-client-urls'),
    discovery: optional('discovery'),
    /** The domain in which to look up SRV records. */
    discoverySrv: optional('discovery-srv'),
    /** Suffix for the SRV service name, which becomes `etcd-server-NAME`. */
    discoverySrvName: optional('discovery-srv-name'),
    discoveryFallback: text('discovery-fallback') === 'exit' ? 'exit' : 'proxy',
    discoveryProxy: optional('discovery-proxy'),
    strictReconfigCheck: isEnabled('strict-reconfig-check'),
    /** The maximum number of learners, or undefined for etcd's default. */
    learnersMax: optional('max-learners') === undefined ? undefined : number('max-learners'),
    /** Whether to serve clients even while there is no leader, as etcd 2.3 does. */
    servesAlone: program.defaults === '2.3',
    /**
     * Whether startup can complete without a quorum. etcd2 needs this because the node's boot and
     * other systemd units wait for etcd2.service.
     */
    startsAlone: program.name === 'etcd2',
  } as const;
}

function readApiSettings({ text, number, isOn: isEnabled }: FlagReader, program: ProgramSpec) {
  return {
    enableV2: program.name === 'etcd2' || isEnabled('enable-v2'),
    enableV3: program.name === 'etcd' || isEnabled('enable-v3'),
    v3: readV3Settings(text),
    corsOrigins: text('cors')
      .split(',')
      .filter((origin) => origin !== ''),
    quorumRead: text('quorum-read') === 'log' ? 'log' : 'index',
    failover: text('failover') === 'etcd' ? 'etcd' : 'quick',
    watchHistory: number('watch-history'),
    strictRequests: isEnabled('strict-requests'),
  } as const;
}

function readProcessSettings({ number, isOn: isEnabled }: FlagReader) {
  return {
    enablePprof: isEnabled('enable-pprof'),
    removedExitCode: number('removed-exit-code'),
  } as const;
}

function readLimits({ number }: FlagReader): RequestLimits {
  return {
    headBytes: number('limit-head-bytes'),
    urlBytes: number('limit-url-bytes'),
    headers: number('limit-headers'),
    formBytes: number('limit-form-bytes'),
    valueBytes: number('limit-value-bytes'),
    keyBytes: number('limit-key-bytes'),
    keyDepth: number('limit-key-depth'),
    nodes: number('limit-nodes'),
    watches: number('limit-watches'),
    connectionsPerAddress: number('limit-connections-per-address'),
  };
}

function validateConfig({ given: explicitFlags }: CollectedFlags, config: ServerConfig): void {
  checkCorralFlags(config);
  const { heartbeatMs, electionMs, discovery, discoveryFallback, proxy } = config;
  checkBootstrapFlags(explicitFlags, config);
  const mayFallBackToProxy = discovery !== undefined && discoveryFallback === 'proxy';
  const mustAdvertise = proxy === 'off' && !mayFallBackToProxy;
  if (
    explicitFlags.has('listen-client-urls') &&
    !explicitFlags.has('advertise-client-urls') &&
    mustAdvertise
  ) {
    throw flagVerificationError(
      '-advertise-client-urls is required when -listen-client-urls is set explicitly',
      '\nWhen listening on specific address(es), this etcd process must advertise accessible ' +
        'url(s) to each connected client.',
    );
  }
  if (heartbeatMs < 1) throw flagVerificationError('-heartbeat-interval must be >0 (set to 0ms)');
  if (5 * heartbeatMs > electionMs) {
    throw flagVerificationError(
      `-election-timeout[${electionMs}ms] should be at least as 5 times as ` +
        `-heartbeat-interval[${heartbeatMs}ms]`,
    );
  }
  if (electionMs > 50_000) {
    throw flagVerificationError(
      `-election-timeout[${electionMs}ms] is too long, and should be set less than 50000ms`,
    );
  }
}

function checkCorralFlags({ watchHistory, removedExitCode }: ServerConfig): void {
  if (watchHistory < defaultWatchHistory) {
    throw flagVerificationError(
      `-watch-history[${watchHistory}] must be at least ${defaultWatchHistory}, as in etcd`,
    );
  }
  if (removedExitCode > 255) {
    throw flagVerificationError(`-removed-exit-code[${removedExitCode}] must be between 0 and 255`);
  }
}

/**
 * Formats the effective settings as the lines that operators look for in etcd's log. (etcd 2.3,
 * etcdserver/server.go)
 */
export function formatSettingsForLog(config: ServerConfig): readonly string[] {
  return [
    `name = ${config.name}`,
    `data dir = ${config.dataDir}`,
    `member dir = ${config.dataDir}/member`,
    `heartbeat = ${config.heartbeatMs}ms`,
    `election = ${config.electionMs}ms`,
    `snapshot count = ${config.snapshotCount}`,
    `advertise client URLs = ${config.advertiseClientUrls.join(',')}`,
    `initial advertise peer URLs = ${config.initialAdvertisePeerUrls.join(',')}`,
    `initial cluster = ${config.initialClusterText}`,
  ];
}
