// Command line and environment to one frozen configuration, or to the text and exit code that say
// why not. Three steps: collect (flag over variable over default), convert, check. The messages are
// those of etcd 2.3.8.
import { parseGoBoolean, parseGoUnsigned } from '@corral/kit';
import type { LogLevel } from '@corral/kit';
import type { RequestLimits } from './limits.js';
import { historyMax } from './limits.js';
import { Refused, collect, saidOf, verifying } from './collect.js';
import type { Collected, ConfigFile, Environment } from './collect.js';
import { changedFeatures, features, readFeatures } from './features.js';
import { etcd2, etcd2WithV3, withDefaultsOfEtcd } from './flags.js';
import { variableOf } from './program.js';
import type { Program } from './program.js';
import { parsePackageLevels } from './log-levels.js';
import {
  checkListenUrls,
  checkMetricsUrls,
  checkSuites,
  readTls,
  warnOfPublicCas,
} from './tls-config.js';
import { isBindable, parseInitialCluster, parseUrls } from './urls.js';
import type { PlainUrl } from './urls.js';
import { readV3Settings } from './v3-settings.js';

/** The steps below read it, one part each. */
export type ServerConfig = Readonly<ReturnType<typeof convert>>;

export type ConfigResult =
  | { readonly kind: 'config'; readonly config: ServerConfig }
  | {
      readonly kind: 'exit';
      readonly code: number;
      readonly stdout: string;
      readonly stderr: string;
    };

/**
 * The configuration, or the text and code to end with: 0 for help and version, 2 for what is no
 * flag or no value, 1 for what contradicts itself or makes no sense here.
 */
export function readConfig(
  words: readonly string[],
  environment: Environment,
  asked: Program = etcd2,
  file?: ConfigFile,
): ConfigResult {
  const program = variantOf(asked, words, environment);
  try {
    const collected = collect(program, words, environment, file);
    if (parseGoBoolean(collected.values.get('version') ?? '') === true)
      return exit(0, versionText(program));
    const idle = [...findIdle(program, collected.values), ...judgeFeatures(collected)];
    const config = convert(program, { ...collected, notices: [...collected.notices, ...idle] });
    check(collected, config);
    return { kind: 'config', config: Object.freeze(config) };
  } catch (error) {
    if (!(error instanceof Refused)) throw error;
    if (error.code === 0) return exit(0, error.message);
    return exit(error.code, '', error.message);
  }
}

/** Two flags of etcd2 decide how the others are read: `--enable-v3` adds those of etcd 3.6, `--defaults` sets defaults. */
function variantOf(program: Program, words: readonly string[], environment: Environment): Program {
  if (program !== etcd2) return program;
  const said = (name: string): string => saidOf(name, etcd2WithV3, words, environment) ?? '';
  const withApis = parseGoBoolean(said('enable-v3')) === true ? etcd2WithV3 : etcd2;
  return said('defaults') === '3.6' ? withDefaultsOfEtcd(withApis) : withApis;
}

function exit(code: number, stdout: string, stderr = ''): ConfigResult {
  return { kind: 'exit', code, stdout, stderr: stderr === '' ? '' : `${stderr}\n` };
}

function versionText({ version: serverVersion }: Program): string {
  const { arch, platform, version } = process;
  return (
    `etcd Version: ${serverVersion}\nGit SHA: corral\n` +
    `Go Version: none (Node ${version})\nGo OS/Arch: ${platform}/${arch}\n`
  );
}

/** Warnings about flags that change nothing here. Throws Refused for those that cannot be used. */
function findIdle({ flags }: Program, values: ReadonlyMap<string, string>): readonly string[] {
  return flags.flatMap(({ name, missing, idle, fallback, kind }) => {
    if (missing === undefined && idle === undefined) return [];
    const value = values.get(name) ?? fallback;
    const isDefault =
      kind === 'boolean' ? parseGoBoolean(value) === parseGoBoolean(fallback) : value === fallback;
    if (isDefault) return [];
    if (missing === undefined) return [`-${name}=${value} changes nothing: ${idle ?? ''}`];
    const hint = `Leave out -${name} and the variable ${variableOf(name)}`;
    throw new Refused(1, `-${name}=${value} cannot be used: ${missing}. ${hint}`);
  });
}

/** The same for features. Also throws Refused for those that contradict others. */
function judgeFeatures({ values, given }: Collected): readonly string[] {
  const text = values.get('feature-gates') ?? '';
  const asked = readFeatures(text);
  const older = features.filter(({ formerly = '' }) => given.has(formerly));
  const twice = older.find(({ name }) => asked.has(name));
  if (twice !== undefined) {
    const both = `--${twice.formerly ?? ''} and --feature-gates=${twice.name}`;
    throw new Refused(1, `cannot specify both flags: ${both} at the same time. Use the second`);
  }
  const isOn = (name: string): boolean =>
    asked.get(name) ??
    older.some((one) => one.name === name && parseGoBoolean(values.get(one.formerly ?? '') ?? ''));
  if (isOn('LeaseCheckpointPersist') && !isOn('LeaseCheckpoint')) {
    const needed = 'requires enabling feature gate LeaseCheckpoint';
    throw new Refused(1, `enabling feature gate LeaseCheckpointPersist ${needed}`);
  }
  return changedFeatures(text).map(({ name, value, idle, missing }) => {
    const word = `--feature-gates=${name}=${value}`;
    if (missing === undefined) return `${word} changes nothing: ${idle ?? ''}`;
    throw new Refused(1, `${word} cannot be used: ${missing}. Leave it out`);
  });
}

/** Reads the values of flags by their names. */
type Settings = ReturnType<typeof settingsIn>;

function settingsIn({ values, given }: Collected) {
  const text = (name: string): string => values.get(name) ?? '';
  return {
    text,
    given,
    optional: (name: string): string | undefined => text(name) || undefined,
    number: (name: string): number => parseGoUnsigned(text(name)) ?? 0,
    isOn: (name: string): boolean => parseGoBoolean(text(name)) === true,
    urls: (name: string): readonly PlainUrl[] => (text(name) === '' ? [] : parseUrls(text(name))),
  };
}

/** Each step adds what it warns of. */
function convert(program: Program, collected: Collected) {
  const settings = settingsIn(collected);
  const warnings = [...collected.warnings];
  return {
    ...readStorage(settings, warnings),
    ...readLogging(settings, warnings),
    ...readListening(settings, program, warnings),
    ...readClustering(settings, program),
    ...readProxy(settings),
    ...readApis(settings, program),
    ...readProcess(settings),
    limits: readLimits(settings),
    warnings,
    /** Which variables count. */
    notices: collected.notices,
  };
}

function readStorage({ text, optional, number, isOn }: Settings, warnings: string[]) {
  const byName = `${text('name')}.etcd`;
  const dataDir = optional('data-dir');
  if (dataDir === undefined) {
    warnings.push(`no data-dir provided, using default data-dir ./${byName}`);
  }
  return {
    dataDir: dataDir ?? byName,
    walDir: optional('wal-dir'),
    /** A backup, a data folder or a snapshot: what a new cluster begins with. */
    initialData: optional('initial-data'),
    bumpRevision: number('bump-revision'),
    snapshotCount: number('snapshot-count'),
    maxSnapshots: number('max-snapshots'),
    maxWals: number('max-wals'),
    diskReserveBytes: number('disk-reserve'),
    /** Counts only where there is data already. */
    forceNewCluster: isOn('force-new-cluster'),
  } as const;
}

function readLogging({ text, isOn }: Settings, warnings: string[]) {
  const { levels, warning } = parsePackageLevels(text('log-package-levels'));
  if (warning !== undefined) warnings.push(warning);
  return {
    logLevel: isOn('debug') ? 'debug' : levelOf(text('log-level')),
    /** Files, `stdout` and `stderr`. */
    logOutputs: outputsOf(text('log-output') || text('log-outputs')),
    logPackageLevels: levels,
    logFormat: text('log-format') === 'console' ? 'console' : 'json',
  } as const;
}

function readListening(
  { text, number, isOn, urls }: Settings,
  program: Program,
  warnings: string[],
) {
  const clientTls = readTls('client', text);
  const peerTls = readTls('peer', text);
  const listenClientUrls = urls('listen-client-urls');
  const listenClientHttpUrls = urls('listen-client-http-urls');
  const forClients = [...listenClientUrls, ...listenClientHttpUrls];
  const listenPeerUrls = urls('listen-peer-urls');
  const autoTls = {
    client: isOn('auto-tls'),
    peer: isOn('peer-auto-tls'),
    days: 365 * number('self-signed-cert-validity'),
  };
  warnings.push(
    ...checkListenUrls('client', forClients, clientTls, autoTls.client),
    ...warnOfPublicCas('client', clientTls),
    ...warnOfPublicCas('peer', peerTls),
  );
  if (text('proxy') === 'off') {
    warnings.push(...checkListenUrls('peer', listenPeerUrls, peerTls, autoTls.peer));
  }
  const listenMetricsUrls = urls('listen-metrics-urls');
  checkMetricsUrls(listenMetricsUrls, clientTls, autoTls.client);
  if (program.name === 'etcd') {
    checkBindUrls([...listenPeerUrls, ...forClients, ...listenMetricsUrls]);
    if (forClients.some((url) => url.startsWith('https:'))) checkSuites(text('cipher-suites'));
  }
  return {
    listenPeerUrls,
    listenClientUrls,
    /** For HTTP alone. Where there are some, `listenClientUrls` are for gRPC alone. */
    listenClientHttpUrls,
    /** For figures and health alone. */
    listenMetricsUrls,
    clientTls,
    /** For listening to peers, and as a client of peers. */
    peerTls,
    /** Where there are no files, certificates are made below the data folder. */
    autoTls,
  } as const;
}

/** Names may lead elsewhere tomorrow. */
function checkBindUrls(urls: readonly PlainUrl[]): void {
  const wrong = urls.find((url) => !isBindable(url));
  if (wrong === undefined) return;
  throw verifying(`expected IP in URL for binding (${wrong}). Write an address, or localhost`);
}

function readClustering(settings: Settings, program: Program) {
  const { text, given, optional, number, isOn, urls } = settings;
  const name = text('name');
  const initialAdvertisePeerUrls = urls('initial-advertise-peer-urls');
  const initialClusterText = given.has('initial-cluster')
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
    /** False when the flag was missing: with discovery its value is then worked out. */
    advertiseClientUrlsGiven: given.has('advertise-client-urls'),
    discovery: optional('discovery'),
    /** The domain of SRV records. */
    discoverySrv: optional('discovery-srv'),
    /** Their services are called `etcd-server-NAME`. */
    discoverySrvName: optional('discovery-srv-name'),
    discoveryFallback: text('discovery-fallback') === 'exit' ? 'exit' : 'proxy',
    discoveryProxy: optional('discovery-proxy'),
    strictReconfigCheck: isOn('strict-reconfig-check'),
    /** Undefined: etcd's. */
    learnersMax: optional('max-learners') === undefined ? undefined : number('max-learners'),
    /** Clients are served also while there is no leader. (etcd 2.3) */
    servesAlone: program.defaults === '2.3',
    /** Its start is complete without a quorum, too: the node's boot, and other units, wait for etcd2.service. */
    startsAlone: program.name === 'etcd2',
  } as const;
}

function readProxy({ text, number }: Settings) {
  const mode = text('proxy');
  return {
    proxy: mode === 'on' || mode === 'readonly' ? mode : 'off',
    proxyFailureWaitMs: number('proxy-failure-wait'),
    proxyRefreshIntervalMs: number('proxy-refresh-interval'),
    proxyDialTimeoutMs: number('proxy-dial-timeout'),
    proxyWriteTimeoutMs: number('proxy-write-timeout'),
    proxyReadTimeoutMs: number('proxy-read-timeout'),
  } as const;
}

function readApis({ text, number, isOn }: Settings, program: Program) {
  return {
    enableV2: program.name === 'etcd2' || isOn('enable-v2'),
    enableV3: program.name === 'etcd' || isOn('enable-v3'),
    v3: readV3Settings(text),
    corsOrigins: text('cors')
      .split(',')
      .filter((origin) => origin !== ''),
    quorumRead: text('quorum-read') === 'log' ? 'log' : 'index',
    failover: text('failover') === 'etcd' ? 'etcd' : 'quick',
    /** Events. */
    watchHistory: number('watch-history'),
    strictRequests: isOn('strict-requests'),
  } as const;
}

function readProcess({ number, isOn }: Settings) {
  return {
    enablePprof: isOn('enable-pprof'),
    removedExitCode: number('removed-exit-code'),
  } as const;
}

function readLimits({ number }: Settings): RequestLimits {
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

/** Words of zap; without one it is info. */
function levelOf(word: string): LogLevel {
  if (word === 'debug' || word === 'warn') return word;
  return word === '' || word === 'info' ? 'info' : 'error';
}

function outputsOf(text: string): readonly string[] {
  const usual = ['', 'default', 'systemd/journal'];
  const words = text.split(',');
  if (words.length > 1 && words.includes('default')) {
    throw verifying('multi logoutput for "default" is not supported yet. Write stderr');
  }
  const outputs = words.map((one) => (usual.includes(one) ? 'stderr' : one));
  return [...new Set(outputs)];
}

function readInitialCluster(text: string): ReadonlyMap<string, readonly PlainUrl[]> {
  try {
    return parseInitialCluster(text);
  } catch (error) {
    const why = error instanceof Error ? error.message : '';
    throw new Refused(1, `error setting up initial cluster: ${why}`);
  }
}

function check({ given }: Collected, config: ServerConfig): void {
  checkOwnFlags(config);
  const { heartbeatMs, electionMs, discovery, discoveryFallback, proxy } = config;
  const ways = [given.has('initial-cluster'), discovery, config.discoverySrv];
  if (ways.filter((way) => way !== undefined && way !== false).length > 1) {
    throw verifying(
      'multiple discovery or bootstrap flags are set. Choose one of "initial-cluster", ' +
        '"discovery" or "discovery-srv"',
    );
  }
  if (discovery !== undefined && !isHttpUrl(discovery)) {
    throw verifying(
      `-discovery=${discovery} is not a URL to ask: it has to be http://HOST[:PORT]/TOKEN or https`,
    );
  }
  const mayFallBack = discovery !== undefined && discoveryFallback === 'proxy';
  const mustAdvertise = proxy === 'off' && !mayFallBack;
  if (given.has('listen-client-urls') && !given.has('advertise-client-urls') && mustAdvertise) {
    throw verifying(
      '-advertise-client-urls is required when -listen-client-urls is set explicitly',
      '\nWhen listening on specific address(es), this etcd process must advertise accessible ' +
        'url(s) to each connected client.',
    );
  }
  if (heartbeatMs < 1) throw verifying('-heartbeat-interval must be >0 (set to 0ms)');
  if (5 * heartbeatMs > electionMs) {
    throw verifying(
      `-election-timeout[${electionMs}ms] should be at least as 5 times as ` +
        `-heartbeat-interval[${heartbeatMs}ms]`,
    );
  }
  if (electionMs > 50_000) {
    throw verifying(
      `-election-timeout[${electionMs}ms] is too long, and should be set less than 50000ms`,
    );
  }
}

function checkOwnFlags({ watchHistory, removedExitCode }: ServerConfig): void {
  if (watchHistory < historyMax) {
    throw verifying(`-watch-history[${watchHistory}] has to be ${historyMax} or more, as in etcd`);
  }
  if (removedExitCode > 255) {
    throw verifying(`-removed-exit-code[${removedExitCode}] has to be from 0 to 255`);
  }
}

function isHttpUrl(text: string): boolean {
  return /^https?:\/\/[^/]/.test(text) && URL.canParse(text);
}

/** What counts, in the lines by which people look for it in etcd's log. (etcd 2.3, etcdserver/server.go) */
export function settingsOf(config: ServerConfig): readonly string[] {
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
