// Log levels and the console log format. There is one default level, which -log-package-levels
// overrides for individual packages. As in etcd, a "package" is a component of the server, such as
// rafthttp (etcd 2.3 documentation, configuration.md; capnslog).
import type { LogLevel } from '@corral/kit';

/** The server components that write logs. They are named after etcd's Go packages. */
export type LogPackage = 'etcdmain' | 'etcdserver' | 'rafthttp' | 'etcdhttp' | 'wal' | 'discovery';

/**
 * Converts a JSON log line to `--log-format=console`: time, level, package, message and the
 * remaining fields, separated by tabs.
 */
export function formatConsoleLine(json: string): string {
  const { time, level, pkg, msg, ...rest } = JSON.parse(json) as Readonly<Record<string, unknown>>;
  const fields = Object.keys(rest).length === 0 ? [] : [JSON.stringify(rest)];
  return `${[time, level, pkg, msg, ...fields].join('	')}
`;
}

const severityOrder: readonly LogLevel[] = ['debug', 'info', 'warn', 'error'];

/** A level may be given by its full name, its first letter or its number (capnslog, ParseLevel). */
const levelsByName: ReadonlyMap<string, LogLevel> = new Map([
  ...(['CRITICAL', 'C', 'ERROR', '0', 'E'] as const).map((name) => [name, 'error'] as const),
  ...(['1', 'WARNING', 'W'] as const).map((name) => [name, 'warn'] as const),
  ...(['2', 'NOTICE', 'N', '3', 'INFO', 'I'] as const).map((name) => [name, 'info'] as const),
  ...(['4', 'DEBUG', 'D', '5', 'TRACE', 'T'] as const).map((name) => [name, 'debug'] as const),
]);

/**
 * Parses a setting such as `etcdserver=WARNING,rafthttp=DEBUG`, where `*` means all packages.
 * Invalid text yields no levels and a warning in etcd's wording.
 */
export function parsePackageLevels(text: string): {
  readonly levels: ReadonlyMap<string, LogLevel>;
  readonly warning: string | undefined;
} {
  const packageLevels = new Map<string, LogLevel>();
  if (text === '') return { levels: packageLevels, warning: undefined };
  const withWarning = (reason: string): ReturnType<typeof parsePackageLevels> => ({
    levels: new Map(),
    warning: `couldn't parse log level string: ${reason}, continuing with default levels`,
  });
  for (const setting of text.split(',')) {
    const [name = '', levelName, extra] = setting.split('=');
    if (levelName === undefined || extra !== undefined) {
      return withWarning(`oddly structured \`pkg=level\` option: ${setting}`);
    }
    const level = levelsByName.get(levelName);
    if (level === undefined) return withWarning(`couldn't parse log level ${levelName}`);
    packageLevels.set(name, level);
  }
  return { levels: packageLevels, warning: undefined };
}

export class LogLevels {
  #defaultLevel: LogLevel;
  #byPackage: ReadonlyMap<string, LogLevel>;

  constructor(defaultLevel: LogLevel, byPackage: ReadonlyMap<string, LogLevel>) {
    this.#defaultLevel = byPackage.get('*') ?? defaultLevel;
    this.#byPackage = byPackage;
  }

  /** Sets one level for every package, like etcd's /config/local/log. */
  setAll(level: LogLevel): void {
    this.#defaultLevel = level;
    this.#byPackage = new Map();
  }

  isEnabled(name: LogPackage, level: LogLevel): boolean {
    const minLevel = this.#byPackage.get(name) ?? this.#defaultLevel;
    return severityOrder.indexOf(level) >= severityOrder.indexOf(minLevel);
  }
}
