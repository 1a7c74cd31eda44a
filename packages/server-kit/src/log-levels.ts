// The messages that are logged, and their form: one level for all, and other ones for packages by
// -log-package-levels. Packages are etcd's names for the parts of a server. (etcd 2.3 documentation, configuration.md; capnslog)
import type { LogLevel } from '@corral/kit';

/** The parts of this server that log, as etcd calls them. */
export type LogPackage = 'etcdmain' | 'etcdserver' | 'rafthttp' | 'etcdhttp' | 'wal' | 'discovery';

/** A line of JSON as `--log-format=console` has it: time, level, part, message and the rest, between tabs. */
export function consoleLine(json: string): string {
  const { time, level, pkg, msg, ...rest } = JSON.parse(json) as Readonly<Record<string, unknown>>;
  const fields = Object.keys(rest).length === 0 ? [] : [JSON.stringify(rest)];
  return `${[time, level, pkg, msg, ...fields].join('	')}
`;
}

const order: readonly LogLevel[] = ['debug', 'info', 'warn', 'error'];

/** Names of levels: whole, by their first letter, by number. (capnslog, ParseLevel) */
const levels: ReadonlyMap<string, LogLevel> = new Map([
  ...(['CRITICAL', 'C', 'ERROR', '0', 'E'] as const).map((name) => [name, 'error'] as const),
  ...(['1', 'WARNING', 'W'] as const).map((name) => [name, 'warn'] as const),
  ...(['2', 'NOTICE', 'N', '3', 'INFO', 'I'] as const).map((name) => [name, 'info'] as const),
  ...(['4', 'DEBUG', 'D', '5', 'TRACE', 'T'] as const).map((name) => [name, 'debug'] as const),
]);

/**
 * `etcdserver=WARNING,rafthttp=DEBUG`; `*` stands for all. A text that cannot be read counts as
 * none, with etcd's words for a warning.
 */
export function parsePackageLevels(text: string): {
  readonly levels: ReadonlyMap<string, LogLevel>;
  readonly warning: string | undefined;
} {
  const found = new Map<string, LogLevel>();
  if (text === '') return { levels: found, warning: undefined };
  const refuse = (why: string): ReturnType<typeof parsePackageLevels> => ({
    levels: new Map(),
    warning: `couldn't parse log level string: ${why}, continuing with default levels`,
  });
  for (const setting of text.split(',')) {
    const [name = '', word, more] = setting.split('=');
    if (word === undefined || more !== undefined) {
      return refuse(`oddly structured \`pkg=level\` option: ${setting}`);
    }
    const level = levels.get(word);
    if (level === undefined) return refuse(`couldn't parse log level ${word}`);
    found.set(name, level);
  }
  return { levels: found, warning: undefined };
}

/** The levels of a process; they can be set anew while it runs. */
export class LogLevels {
  #all: LogLevel;
  #byPackage: ReadonlyMap<string, LogLevel>;

  constructor(all: LogLevel, byPackage: ReadonlyMap<string, LogLevel>) {
    this.#all = byPackage.get('*') ?? all;
    this.#byPackage = byPackage;
  }

  /** From now on this level for every package, as /config/local/log has it in etcd. */
  setAll(level: LogLevel): void {
    this.#all = level;
    this.#byPackage = new Map();
  }

  isOn(name: LogPackage, level: LogLevel): boolean {
    const least = this.#byPackage.get(name) ?? this.#all;
    return order.indexOf(level) >= order.indexOf(least);
  }
}
