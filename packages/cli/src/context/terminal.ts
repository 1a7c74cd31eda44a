// Detects the terminal's capabilities from the environment and the streams: color, Unicode, line
// redrawing and width. They are determined once, at startup.
type Environment = Readonly<Record<string, string | undefined>>;

export type Terminal = {
  /** True if stderr is an interactive terminal, so lines can be redrawn. */
  readonly live: boolean;
  /** True if stdout is an interactive terminal, so long lines are truncated and times are relative. */
  readonly screen: boolean;
  readonly colour: { readonly stdout: boolean; readonly stderr: boolean };
  /** True if the locale is UTF-8. Otherwise output is limited to ASCII. */
  readonly unicode: boolean;
  /** The number of columns, or 80 without a terminal. */
  readonly width: number;
};

export function describeTerminal(
  environment: Environment,
  streams: {
    readonly stdoutIsTty: boolean;
    readonly stderrIsTty: boolean;
    readonly columns: number | undefined;
  },
): Terminal {
  const isInteractive = environment['TERM'] !== 'dumb' && !isCi(environment);
  const supportsColor = (isTty: boolean): boolean =>
    readColorPreference(environment) ?? (isTty && isInteractive);
  return {
    live: streams.stderrIsTty && isInteractive,
    screen: streams.stdoutIsTty && isInteractive,
    colour: {
      stdout: supportsColor(streams.stdoutIsTty),
      stderr: supportsColor(streams.stderrIsTty),
    },
    unicode: isUtf8(environment),
    width: streams.columns === undefined || streams.columns < 20 ? 80 : streams.columns,
  };
}

export function isCi(environment: Environment): boolean {
  return !['', 'false', '0'].includes(environment['CI'] ?? '');
}

export function toAscii(text: string): string {
  return text.replace(/[✓✗…·→⠋⠙⠸⠴⠦⠇]/g, (symbol) => asciiFallbacks[symbol] ?? '.');
}

const asciiFallbacks: Readonly<Record<string, string>> = {
  '✓': 'ok',
  '✗': 'x',
  '…': '...',
  '·': '-',
  '→': '->',
};

/** As in Node, `FORCE_COLOR` overrides `NO_COLOR`. Returns undefined if neither is set. */
function readColorPreference(environment: Environment): boolean | undefined {
  const force = environment['FORCE_COLOR'];
  if (force !== undefined) return !['0', 'false'].includes(force);
  return (environment['NO_COLOR'] ?? '') === '' ? undefined : false;
}

/**
 * Whether the locale uses UTF-8. As in POSIX, the first of these variables that is set applies, and the
 * default is the C locale.
 */
function isUtf8(environment: Environment): boolean {
  const locales = ['LC_ALL', 'LC_CTYPE', 'LANG'].map((name) => environment[name] ?? '');
  return /utf-?8/i.test(locales.find((value) => value !== '') ?? '');
}
