// The settings that members and proxies share: data directory, logging, listeners and bootstrap. A
// flag that a program does not have reads as empty.
import { parseGoBoolean, parseGoUnsigned } from '@corral/kit';
import type { LogLevel } from '@corral/kit';
import { Refused, flagVerificationError } from './collect-flags.js';
import type { CollectedFlags } from './collect-flags.js';
import { parsePackageLevels } from './log-levels.js';
import type { ProgramSpec } from './program.js';
import {
  checkListenUrls,
  checkMetricsUrls,
  checkHttp2CipherSuites,
  readTls,
  publicCaWarnings,
} from './tls-config.js';
import { isBindable, parseInitialCluster, parseUrls } from './urls.js';
import type { BaseUrl } from './urls.js';

export type LogConfig = ReturnType<typeof readLogConfig>;
export type ListenConfig = ReturnType<typeof readListenConfig>;

export type FlagReader = ReturnType<typeof createFlagReader>;

export function createFlagReader({ values, given }: CollectedFlags) {
  const text = (name: string): string => values.get(name) ?? '';
  return {
    text,
    given,
    optional: (name: string): string | undefined => text(name) || undefined,
    number: (name: string): number => parseGoUnsigned(text(name)) ?? 0,
    isOn: (name: string): boolean => parseGoBoolean(text(name)) === true,
    urls: (name: string): readonly BaseUrl[] => (text(name) === '' ? [] : parseUrls(text(name))),
  };
}

export function readDataDir({ text, optional }: FlagReader, warnings: string[]): string {
  const defaultDir = `${text('name')}.etcd`;
  const dataDir = optional('data-dir');
  if (dataDir === undefined) {
    warnings.push(`no data-dir provided, using default data-dir ./${defaultDir}`);
  }
  return dataDir ?? defaultDir;
}

export function readLogConfig({ text, isOn }: FlagReader, warnings: string[]) {
  const { levels, warning } = parsePackageLevels(text('log-package-levels'));
  if (warning !== undefined) warnings.push(warning);
  return {
    logLevel: isOn('debug') ? 'debug' : parseLogLevel(text('log-level')),
    /** File paths, `stdout` or `stderr`. */
    logOutputs: parseLogOutputs(text('log-output') || text('log-outputs')),
    logPackageLevels: levels,
    logFormat: text('log-format') === 'console' ? 'console' : 'json',
  } as const;
}

export function readListenConfig(
  { text, number, isOn, urls }: FlagReader,
  program: ProgramSpec,
  warnings: string[],
) {
  const clientTls = readTls('client', text);
  const peerTls = readTls('peer', text);
  const listenClientUrls = urls('listen-client-urls');
  const listenClientHttpUrls = urls('listen-client-http-urls');
  const clientUrls = [...listenClientUrls, ...listenClientHttpUrls];
  const listenPeerUrls = urls('listen-peer-urls');
  const autoTls = {
    client: isOn('auto-tls'),
    peer: isOn('peer-auto-tls'),
    days: 365 * number('self-signed-cert-validity'),
  };
  warnings.push(
    ...checkListenUrls('client', clientUrls, clientTls, autoTls.client),
    ...publicCaWarnings('client', clientTls),
    ...publicCaWarnings('peer', peerTls),
  );
  if (text('proxy') === 'off') {
    warnings.push(...checkListenUrls('peer', listenPeerUrls, peerTls, autoTls.peer));
  }
  const listenMetricsUrls = urls('listen-metrics-urls');
  checkMetricsUrls(listenMetricsUrls, clientTls, autoTls.client);
  if (program.name === 'etcd') {
    checkBindUrls([...listenPeerUrls, ...clientUrls, ...listenMetricsUrls]);
    if (clientUrls.some((url) => url.startsWith('https:')))
      checkHttp2CipherSuites(text('cipher-suites'));
  }
  return {
    listenPeerUrls,
    listenClientUrls,
    /** URLs that serve only HTTP. If there are any, `listenClientUrls` serve only gRPC. */
    listenClientHttpUrls,
    /** URLs that serve only metrics and health. */
    listenMetricsUrls,
    clientTls,
    /** Used both for listening to peers and for dialing them. */
    peerTls,
    /** Whether to generate certificates in the data directory when no files are given. */
    autoTls,
  } as const;
}

/** Rejects host names, because what they resolve to can change. */
function checkBindUrls(urls: readonly BaseUrl[]): void {
  const invalidUrl = urls.find((url) => !isBindable(url));
  if (invalidUrl === undefined) return;
  throw flagVerificationError(
    `expected IP in URL for binding (${invalidUrl}). Use an IP address or localhost`,
  );
}

/** Converts a --log-level value (a zap level name) to a `LogLevel`. The default is info. */
function parseLogLevel(name: string): LogLevel {
  if (name === 'debug' || name === 'warn') return name;
  return name === '' || name === 'info' ? 'info' : 'error';
}

function parseLogOutputs(text: string): readonly string[] {
  const stderrAliases = ['', 'default', 'systemd/journal'];
  const names = text.split(',');
  if (names.length > 1 && names.includes('default')) {
    throw flagVerificationError(
      'multi logoutput for "default" is not supported yet. Use stderr instead',
    );
  }
  const outputs = names.map((name) => (stderrAliases.includes(name) ? 'stderr' : name));
  return [...new Set(outputs)];
}

export function readInitialCluster(text: string): ReadonlyMap<string, readonly BaseUrl[]> {
  try {
    return parseInitialCluster(text);
  } catch (error) {
    const reason = error instanceof Error ? error.message : '';
    throw new Refused(1, `error setting up initial cluster: ${reason}`);
  }
}

/** Throws Refused for conflicting bootstrap methods, or an invalid discovery URL. */
export function checkBootstrapFlags(
  given: ReadonlySet<string>,
  config: { readonly discovery: string | undefined; readonly discoverySrv: string | undefined },
): void {
  const { discovery } = config;
  const methods = [given.has('initial-cluster'), discovery, config.discoverySrv];
  if (methods.filter((method) => method !== undefined && method !== false).length > 1) {
    throw flagVerificationError(
      'multiple discovery or bootstrap flags are set. Choose one of "initial-cluster", ' +
        '"discovery" or "discovery-srv"',
    );
  }
  if (discovery !== undefined && !isHttpUrl(discovery)) {
    throw flagVerificationError(
      `-discovery=${discovery} is not a valid discovery URL: expected ` +
        'http://HOST[:PORT]/TOKEN, or the same with https',
    );
  }
}

function isHttpUrl(text: string): boolean {
  return /^https?:\/\/[^/]/.test(text) && URL.canParse(text);
}
