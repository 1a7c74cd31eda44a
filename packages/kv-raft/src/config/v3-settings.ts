// Reads the v3 API settings from the flags. A program that lacks these flags gets etcd's defaults.
import type { GrpcOptions } from '@corral/grpc';
import { parseGoBoolean, parseGoDuration, parseGoInteger, parseGoUnsigned } from '@corral/kit';
import { Refused } from '@corral/server-kit';
import type { AutoCompaction, V3Limits } from './limits.js';
import { readAuthToken } from './auth-token.js';
import type { WebTokenOptions } from './auth-token.js';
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
    readonly webTokens?: WebTokenOptions;
  };
  /** Whether to serve the JSON gateway in addition to gRPC. */
  readonly gateway: boolean;
  /** Whether to record gRPC latency histograms. */
  readonly timesCalls: boolean;
  /** The names of the enabled feature gates. */
  readonly features: ReadonlySet<string>;
  /** Undefined disables automatic compaction, so all history is kept. */
  readonly compaction: AutoCompaction | undefined;
};

/** `flagValue` returns the value of a flag, or '' if the program has no such flag. Throws `Refused`. */
export function readV3Settings(text: (flag: string) => string): V3Settings {
  const number = (name: string): number | undefined => parseGoUnsigned(text(name));
  const duration = (name: string): number | undefined => parseGoDuration(text(name));
  const quota = parseGoInteger(text('quota-backend-bytes')) ?? 0;
  const limits = {
    storeBytes: quota === 0 ? undefined : quota < 0 ? Infinity : quota,
    requestBytes: number('max-request-bytes'),
    txnOperations: number('max-txn-ops'),
    watchProgressMs: duration('watch-progress-notify-interval'),
    slowMs: duration('warning-apply-duration'),
  };
  const keepaliveMs = duration('grpc-keepalive-interval');
  const grpc = {
    streamsMax: number('max-concurrent-streams'),
    keepaliveIntervalMs: keepaliveMs === 0 ? Infinity : keepaliveMs,
    keepaliveTimeoutMs: duration('grpc-keepalive-timeout'),
    // If the flag is unset or 0, use the default of Go's gRPC library.
    pingIntervalMinMs: duration('grpc-keepalive-min-time') || 5 * 60 * 1_000,
  };
  return {
    limits: told(limits),
    grpc: told(grpc),
    auth: { ...readAuth(number), ...told({ webTokens: readAuthToken(text('auth-token')) }) },
    gateway: parseGoBoolean(text('enable-grpc-gateway')) !== false,
    timesCalls: text('metrics') === 'extensive',
    features: enabledFeatures(text),
    compaction: readCompaction(text('auto-compaction-mode'), text('auto-compaction-retention')),
  };
}

function readAuth(number: (name: string) => number | undefined): V3Settings['auth'] {
  const [tokenSeconds, bcryptCost] = [number('auth-token-ttl'), number('bcrypt-cost')];
  if (bcryptCost !== undefined && (bcryptCost < 4 || bcryptCost > 31)) {
    throw new Refused(1, `-bcrypt-cost=${bcryptCost} is invalid: use a number from 4 to 31`);
  }
  // As in etcd, 0 selects the default.
  return told({ tokenSeconds: tokenSeconds === 0 ? undefined : tokenSeconds, bcryptCost });
}

function told<Values extends object>(
  values: Values,
): {
  [Name in keyof Values]?: Exclude<Values[Name], undefined>;
} {
  const entries = Object.entries(values).filter(([, value]) => value !== undefined);
  return Object.fromEntries(entries) as ReturnType<typeof told<Values>>;
}

/** A plain number means hours in periodic mode and revisions in revision mode. (etcd 3.5, embed/etcd.go) */
function readCompaction(mode: string, text: string): AutoCompaction | undefined {
  const whole = /^\+?\d+$/.test(text) ? Number(text) : undefined;
  if (text === '' || whole === 0) return undefined;
  if (mode === 'revision' && whole !== undefined) return { mode, revisions: whole };
  const periodMs = whole === undefined ? parseGoDuration(text) : whole * 3_600_000;
  if (mode === 'revision' || periodMs === undefined || periodMs < 0) {
    const wanted =
      mode === 'revision' ? 'a number of revisions' : 'a number of hours, or a duration such as 5m';
    throw new Refused(1, `-auto-compaction-retention=${text} is invalid: use ${wanted}`);
  }
  return periodMs === 0 ? undefined : { mode: 'periodic', periodMs };
}
