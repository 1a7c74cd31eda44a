// Reads the v3 API settings from the command-line flags. A flag that the program does not define
// gets etcd's default.
import type { GrpcOptions } from '@corral/grpc';
import { parseGoBoolean, parseGoDuration, parseGoInteger, parseGoUnsigned } from '@corral/kit';
import { Refused } from '@corral/server-kit';
import type { AutoCompaction, V3Limits } from './limits.js';
import { parseAuthTokenFlag } from './auth-token.js';
import type { JwtOptions } from './auth-token.js';
import { enabledFeatures } from './features.js';

export type V3Settings = {
  readonly limits: Partial<V3Limits>;
  readonly grpc: Pick<
    GrpcOptions,
    'streamsMax' | 'keepaliveIntervalMs' | 'keepaliveTimeoutMs' | 'pingIntervalMinMs'
  >;
  readonly auth: {
    readonly tokenSeconds?: number;
    readonly bcryptCost?: number;
    readonly webTokens?: JwtOptions;
  };
  /** Whether to serve the JSON gateway in addition to gRPC. */
  readonly gateway: boolean;
  /** Whether to record gRPC latency histograms. */
  readonly timesCalls: boolean;
  readonly features: ReadonlySet<string>;
  /** The automatic compaction policy, or undefined to keep all history. */
  readonly compaction: AutoCompaction | undefined;
};

/**
 * Reads the v3 settings. `flagValue` returns the value of a flag, or '' if the program has no such
 * flag. Throws `Refused` for an invalid value.
 */
export function readV3Settings(flagValue: (flag: string) => string): V3Settings {
  const unsignedFlag = (name: string): number | undefined => parseGoUnsigned(flagValue(name));
  const durationFlag = (name: string): number | undefined => parseGoDuration(flagValue(name));
  const quota = parseGoInteger(flagValue('quota-backend-bytes')) ?? 0;
  const limits = {
    storeBytes: quota === 0 ? undefined : quota < 0 ? Infinity : quota,
    requestBytes: unsignedFlag('max-request-bytes'),
    txnOperations: unsignedFlag('max-txn-ops'),
    watchProgressMs: durationFlag('watch-progress-notify-interval'),
    slowMs: durationFlag('warning-apply-duration'),
  };
  const keepaliveMs = durationFlag('grpc-keepalive-interval');
  const grpc = {
    streamsMax: unsignedFlag('max-concurrent-streams'),
    keepaliveIntervalMs: keepaliveMs === 0 ? Infinity : keepaliveMs,
    keepaliveTimeoutMs: durationFlag('grpc-keepalive-timeout'),
    // If the flag is unset or 0, use the default of Go's gRPC library.
    pingIntervalMinMs: durationFlag('grpc-keepalive-min-time') || 5 * 60 * 1_000,
  };
  return {
    limits: omitUndefined(limits),
    grpc: omitUndefined(grpc),
    auth: {
      ...readAuth(unsignedFlag),
      ...omitUndefined({ webTokens: parseAuthTokenFlag(flagValue('auth-token')) }),
    },
    gateway: parseGoBoolean(flagValue('enable-grpc-gateway')) !== false,
    timesCalls: flagValue('metrics') === 'extensive',
    features: enabledFeatures(flagValue),
    compaction: readCompaction(
      flagValue('auto-compaction-mode'),
      flagValue('auto-compaction-retention'),
    ),
  };
}

function readAuth(unsignedFlag: (name: string) => number | undefined): V3Settings['auth'] {
  const [tokenSeconds, bcryptCost] = [unsignedFlag('auth-token-ttl'), unsignedFlag('bcrypt-cost')];
  if (bcryptCost !== undefined && (bcryptCost < 4 || bcryptCost > 31)) {
    throw new Refused(1, `-bcrypt-cost=${bcryptCost} is invalid: use a number from 4 to 31`);
  }
  // As in etcd, 0 selects the default.
  return omitUndefined({ tokenSeconds: tokenSeconds === 0 ? undefined : tokenSeconds, bcryptCost });
}

function omitUndefined<Values extends object>(
  values: Values,
): {
  [Name in keyof Values]?: Exclude<Values[Name], undefined>;
} {
  const entries = Object.entries(values).filter(([, value]) => value !== undefined);
  return Object.fromEntries(entries) as ReturnType<typeof omitUndefined<Values>>;
}

/**
 * Parses the auto-compaction flags. A retention without a unit means hours in periodic mode, and
 * revisions in revision mode. (etcd 3.5, embed/etcd.go)
 */
function readCompaction(mode: string, retention: string): AutoCompaction | undefined {
  const count = /^\+?\d+$/.test(retention) ? Number(retention) : undefined;
  if (retention === '' || count === 0) return undefined;
  if (mode === 'revision' && count !== undefined) return { mode, revisions: count };
  const periodMs = count === undefined ? parseGoDuration(retention) : count * 3_600_000;
  if (mode === 'revision' || periodMs === undefined || periodMs < 0) {
    const expected =
      mode === 'revision' ? 'a number of revisions' : 'a number of hours, or a duration such as 5m';
    throw new Refused(1, `-auto-compaction-retention=${retention} is invalid: use ${expected}`);
  }
  return periodMs === 0 ? undefined : { mode: 'periodic', periodMs };
}
