// The composition root: turns a configuration into a serving member, and owns the startup order.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Logger } from '@corral/kit';
import { defaultConfig } from '@corral/raft';
import { formatListenUrl } from '@corral/server-kit';
import type { LogPackage } from '@corral/server-kit';
import type { ClientListeners } from './api/listeners.js';
import { peerHttpHandler } from './api/v2/admin/peer-routes.js';
import { BcryptHasher } from './auth/hasher.js';
import { forceNewCluster } from './bootstrap/force-new-cluster.js';
import type { BootstrapMember } from './bootstrap/plan.js';
import {
  findProxyPeers,
  removeDiscoveryStateFile,
  resolveBootstrap,
  warnIfDiscoveryIsIgnored,
} from './bootstrap/resolve.js';
import type { StartOptions, StopMember } from './bootstrap/start-options.js';
import { formatSettingsForLog } from './config/config.js';
import type { ServerConfig } from './config/config.js';
import { v3ServerVersion } from './config/version.js';
import { inspectDataDir, openMember } from './disk/data-dir.js';
import type { DataDirOptions } from './disk/data-dir.js';
import { supportedFormatLevel } from './disk/format-level.js';
import { acquireDataDirLock } from './disk/acquire-data-dir.js';
import type { RecoveredState, Storage } from './disk/storage.js';
import { ServerError, bindListeners } from './member-listeners.js';
import type { CleanupSteps, MemberListeners } from './member-listeners.js';
import { initializeMember } from './etcd-data/initialize-member.js';
import { importTargetDirs, isEtcdData } from './etcd-data/detect.js';
import { MemberLifecycle } from './member-lifecycle.js';
import type { Backend } from './member/common/backend.js';
import type { EtcdServerOptions } from './member/etcd-server-options.js';
import { peerSilenceTimeoutMs } from './member/requests/failover.js';
import { requestTimeoutMs } from './member/common/limits.js';
import type { StateMachine } from './member/state/machine.js';
import { MemberMetrics } from './member/common/member-metrics.js';
import { withMemberNames } from './member/common/member-names.js';
import { boundAddress } from './peer/peer-listeners.js';
import { PeerTransport } from './peer/peer-transport.js';

/**
 * How long the leader delays sending a new commit index, so that under load it can go out with the
 * next entries. A separate message and its reply would cost as much as the write itself. The delay
 * must be short, because local reads on followers lag by this much more.
 */
const commitDelayMs = 1;

export type RunningMember = {
  readonly kind: 'member';
  readonly clientUrls: readonly string[];
  readonly peerUrls: readonly string[];
  readonly memberId: string;
  readonly clusterId: string;
  readonly stop: StopMember;
};

/** The result of `startMember` if the data directory or discovery says that this process must run as a proxy. */
type ProxyFallback = { readonly kind: 'proxy'; readonly peerUrls: readonly string[] };

/**
 * Starts a member and resolves when it is ready, or reports that the process must run as a proxy.
 * Rejects with a `CodedError`.
 */
export async function startMember(
  startOptions: StartOptions,
): Promise<RunningMember | ProxyFallback> {
  const loggerFor = startOptions.loggerFor ?? (() => startOptions.logger);
  const options = { ...startOptions, loggerFor, config: await resolveDataDirs(startOptions) };
  const { config, logger } = options;
  const { content, unknownFiles } = inspectDataDir(config.dataDir);
  if (content === 'both') {
    throw new ServerError(
      'E_DATA_DIR_BOTH',
      'invalid datadir. Both member and proxy directories exist.',
      { details: { dataDir: config.dataDir } },
    );
  }
  for (const name of unknownFiles) {
    logger.warn(
      `found invalid file/dir ${name} under data dir ${config.dataDir} (Ignore this if you are upgrading etcd)`,
    );
  }
  if (content === 'proxy') {
    logger.info('the server is already initialized as proxy before, starting as etcd proxy...');
    return { kind: 'proxy', peerUrls: await findProxyPeers(options) };
  }
  if (content === 'empty' && config.proxy !== 'off') {
    return { kind: 'proxy', peerUrls: await findProxyPeers(options) };
  }
  if (content === 'member' && config.proxy !== 'off') {
    logger.info('the server is already initialized as member before, starting as etcd member...');
  }
  const cleanup: CleanupSteps = [];
  try {
    return await startLifecycle(options, content === 'member', cleanup);
  } catch (error) {
    for (const undo of cleanup.reverse()) await undo();
    throw error;
  }
}

/**
 * Returns the configuration with the data directories to use. A real etcd's data is imported into
 * separate directories. Those are used if the configured directory holds such data, or once did.
 */
async function resolveDataDirs(options: StartOptions): Promise<ServerConfig> {
  const { config } = options;
  const wasImported = (): boolean =>
    !['member', 'proxy'].some((name) => existsSync(join(config.dataDir, name))) &&
    existsSync(join(importTargetDirs(config).dataDir, 'member'));
  if (!isEtcdData(config) && !wasImported()) return config;
  const { importEtcdDataDir } = await import('./etcd-data/startup-import.js');
  return { ...config, ...(await importEtcdDataDir(options)) };
}

type ResolvedOptions = StartOptions & { readonly loggerFor: (name: LogPackage) => Logger };

async function startLifecycle(
  options: ResolvedOptions,
  isRestart: boolean,
  cleanup: CleanupSteps,
): Promise<RunningMember | ProxyFallback> {
  const { config, logger, loggerFor } = options;
  for (const line of formatSettingsForLog(config)) logger.info(line);
  const metrics = new MemberMetrics();
  const dataDirOptions = toDataDirOptions(options, metrics);
  const lock = await acquireDataDirLock(dataDirOptions, options.onFatal);
  cleanup.push(() => lock.release());
  const listeners = await bindListeners(options, cleanup);
  if (isRestart) warnAboutIgnoredSettings(options);
  const plan = isRestart
    ? undefined
    : await resolveBootstrap({ ...options, logger: loggerFor('discovery') }, listeners.dialOptions);
  if (plan?.kind === 'proxy') {
    for (const undo of cleanup.splice(0).reverse()) await undo();
    return plan;
  }
  await listeners.bindPeers();
  if (plan !== undefined) {
    await initializeMember(dataDirOptions, plan, config);
    await removeDiscoveryStateFile(config);
  }
  const lockedOptions = { ...dataDirOptions, confirmHeld: () => lock.assertHeld() };
  const { storage, recovered: stored } = await openMember(lockedOptions, () => lock.release());
  cleanup.push(() => storage.close());
  const recovered =
    isRestart && config.forceNewCluster
      ? await forceNewCluster(stored, storage, logger, config.initialAdvertisePeerUrls)
      : stored;
  const { clusterId, memberId } = recovered.identity;
  logger.info(isRestart ? 'restarting member' : 'starting member', {
    name: config.name,
    memberId,
    clusterId,
    commit: recovered.hardState.commit,
  });
  const seeds = plan?.members ?? [];
  const lifecycle = await createLifecycle({
    options,
    listeners,
    seeds,
    recovered,
    storage,
    metrics,
  });
  options.onLoaded?.();
  const stopWarning = warnWhileUnready(lifecycle, options);
  cleanup.push(stopWarning);
  await lifecycle.start();
  const stop: StopMember = ({ graceMs }) => {
    cleanup.length = 0;
    return lifecycle.stop(graceMs);
  };
  options.onRunning?.(stop);
  const clientUrls = listeners.clients.addresses.map(formatListenUrl);
  await serve(lifecycle, listeners, { ...options, clientUrls }, stopWarning);
  return {
    kind: 'member',
    clientUrls,
    peerUrls: listeners.peers.map((listener) => formatListenUrl(boundAddress(listener))),
    memberId,
    clusterId,
    stop,
  };
}

/** Logs the reason after every request timeout, as etcd does. Returns the function that stops this. */
function warnWhileUnready(
  { server }: MemberLifecycle,
  { config, clock, logger }: ResolvedOptions,
): () => void {
  const warn = (): void => logger.warn(`this member is not ready: ${server.describeUnreadiness()}`);
  const timer = clock.every(requestTimeoutMs(config.electionMs), warn, { background: true });
  return () => timer.cancel();
}

/**
 * Starts serving, and resolves when the member is ready. With `startsAlone`, it also resolves if
 * there is still no quorum after an election timeout.
 */
async function serve(
  lifecycle: MemberLifecycle,
  listeners: MemberListeners,
  {
    config,
    clock,
    logger,
    clientUrls,
  }: ResolvedOptions & { readonly clientUrls: readonly string[] },
  stopWarning: () => void,
): Promise<void> {
  const { servesAlone, startsAlone, electionMs } = config;
  listeners.serveMetrics(lifecycle);
  listeners.serveProbes(lifecycle);
  if (servesAlone) listeners.serveClients(lifecycle, clock);
  const ready = lifecycle
    .ready()
    .finally(stopWarning)
    .then(() => {
      if (!servesAlone) listeners.serveClients(lifecycle, clock);
      logger.info('ready to serve client requests', { clientUrls });
    });
  // Avoid an unhandled rejection if this function returns without awaiting `ready`. The member
  // reports its failure elsewhere.
  ready.catch(() => undefined);
  if (!startsAlone || !(await lifecycle.staysAlone(electionMs))) return ready;
  const consequence = servesAlone
    ? 'serving clients without a leader'
    : 'clients must wait for a quorum';
  logger.warn(`${consequence}: too few members are connected`, { clientUrls });
}

function toDataDirOptions(options: ResolvedOptions, metrics: MemberMetrics): DataDirOptions {
  const { config, clock, pid, loggerFor } = options;
  const { dataDir, walDir, diskReserveBytes: reserveBytes, maxSnapshots, maxWals } = config;
  const settings = {
    dataDir,
    walDir,
    reserveBytes,
    maxSnapshots,
    maxWals,
    keptEntries: config.keptEntries,
  };
  return { ...settings, clock, logger: loggerFor('wal'), pid, metrics };
}

function warnAboutIgnoredSettings({ config, logger }: StartOptions): void {
  warnIfDiscoveryIsIgnored(config, logger);
  if (config.initialData !== undefined) {
    logger.info('-initial-data is ignored: this member already has data');
  }
}

type MemberComponents = {
  readonly options: ResolvedOptions;
  readonly listeners: MemberListeners;
  /** The members that a new member learned about during bootstrap. */
  readonly seeds: readonly BootstrapMember[];
  readonly recovered: RecoveredState;
  readonly storage: Storage;
  readonly metrics: MemberMetrics;
};

async function createLifecycle(components: MemberComponents): Promise<MemberLifecycle> {
  const { options, listeners, metrics } = components;
  const { config, clock, prng, loggerFor } = options;
  const hasher = new BcryptHasher();
  const v3Options = {
    hasher,
    electionMs: config.electionMs,
    settings: config.v3,
    clock,
    prng: prng.fork('leases'),
    logger: loggerFor('etcdhttp'),
    defer,
  };
  // Loaded on demand, so that members without the v3 API start faster.
  const v3 = config.enableV3
    ? (await import('./api/v3/v3-api.js')).createV3Components(v3Options)
    : undefined;
  // Do not await anything between here and the creation of the transport, or a peer that connects
  // in between would get no response.
  listeners.openToPeers();
  const lifecycle: MemberLifecycle = new MemberLifecycle({
    server: serverOptions(components, v3?.machine, () => lifecycle.server.backend),
    app: {
      logger: loggerFor('etcdhttp'),
      corsOrigins: config.corsOrigins,
      commandLine: options.commandLine,
      profiling: config.enablePprof,
      metrics,
      limits: config.limits,
      hasher,
      strictRequests: config.strictRequests,
      servesV2: config.enableV2,
    },
    makeV3: v3?.makeApi,
    refuseClients: () => listeners.stopAccepting(),
    closeListeners: () => listeners.close(),
  });
  return lifecycle;
}

function serverOptions(
  components: MemberComponents,
  v3: StateMachine | undefined,
  backend: () => Backend,
): EtcdServerOptions {
  const { options, listeners, seeds, recovered, storage, metrics } = components;
  const { config, clock, prng, logger, loggerFor } = options;
  // The closures below live as long as the member, so they must not capture `recovered`.
  const { identity } = recovered;
  /** Returns a member's published name, or else its name from the bootstrap. */
  const nameOf = (id: string): string | undefined =>
    [...backend().members(), ...seeds].find((member) => member.id === id && member.name !== '')
      ?.name;
  return {
    name: config.name,
    advertiseClientUrls: advertisedClientUrls(config, listeners.clients, logger),
    recovered,
    seedPeers: seeds.filter(({ id }) => id !== identity.memberId),
    storage,
    makeTransport: (events) =>
      new PeerTransport({
        identity,
        servers: listeners.peers,
        httpHandler: peerHttpHandler(backend, loggerFor('rafthttp')),
        events,
        snapshots: {
          read: (meta) => storage.readSnapshot(meta),
          create: (meta) => storage.createSnapshot(meta),
        },
        clock,
        logger: withMemberNames(loggerFor('rafthttp'), nameOf),
        prng: prng.fork('transport'),
        dialOptions: listeners.dialOptions,
        electionTimeoutMs: config.electionMs,
        silenceMs: peerSilenceTimeoutMs(config.failover, config.electionMs),
        level: supportedFormatLevel(v3),
        metrics,
      }),
    raft: {
      ...defaultConfig,
      electionTicks: Math.round(config.electionMs / config.heartbeatMs),
      commitDelayMs,
      askerConfirms: true,
      random: prng.fork('election'),
    },
    tickMs: config.heartbeatMs,
    snapshotCount: config.snapshotCount,
    keptEntries: config.keptEntries,
    strictReconfigCheck: config.strictReconfigCheck,
    learnersMax: config.learnersMax,
    quorumRead: config.quorumRead,
    failover: config.failover,
    historyMax: config.watchHistory,
    v3,
    version: config.enableV3 ? v3ServerVersion : undefined,
    session: prng.below(2 ** 26) * 2 ** 26 + prng.below(2 ** 26),
    clock,
    logger: withMemberNames(loggerFor('etcdserver'), nameOf),
    setLogLevel: options.setLogLevel,
    defer,
    onFatal: options.onFatal,
    onRemoved: () => options.onRemoved(config),
    metrics,
  };
}

/** Runs a function after pending I/O has been handled. */
function defer(run: () => void): void {
  setImmediate(run);
}

/**
 * Returns the client URLs to advertise. With discovery, missing or wildcard URLs are replaced by
 * the host of the peer URL, combined with each listen port. etcd would advertise localhost instead.
 */
function advertisedClientUrls(
  config: ServerConfig,
  listeners: ClientListeners,
  logger: Logger,
): readonly string[] {
  const configured = config.advertiseClientUrls;
  const isWildcard = (url: string): boolean => /\/\/(0\.0\.0\.0|\[::\])[:/]/.test(url);
  const needsReplacement = !config.advertiseClientUrlsGiven || configured.some(isWildcard);
  const peerUrl = config.initialAdvertisePeerUrls[0];
  if (config.discovery === undefined || !needsReplacement || peerUrl === undefined)
    return configured;
  const { hostname } = new URL(peerUrl);
  const urls = listeners.addresses.map(({ port, secure }) => {
    return `${secure ? 'https' : 'http'}://${hostname}:${port}`;
  });
  logger.info('advertising client URLs on the host of the peer URL', { clientUrls: urls });
  return urls;
}
