// Parses locksmithd's settings: its flags, and the environment variables that the service loads
// from CoreOS's configuration files. No I/O.
import { formatHelpColumns } from '@corral/kit';
import { LocksmithError } from '../errors.js';
import { optionHelpRows, readOptions } from '../options.js';
import type { Options } from '../options.js';
import { parseWindow } from '../windows.js';
import type { RebootWindow } from '../windows.js';
import { version } from '../version.js';

const strategies = ['reboot', 'etcd-lock', 'best-effort', 'off'] as const;
type Strategy = (typeof strategies)[number];

/** The settings that have no flag, with their help. LOCKSMITHD_NAME takes precedence over NAME. */
export const variables = {
  REBOOT_STRATEGY: 'reboot (default), etcd-lock to acquire the reboot lock first, or off',
  REBOOT_WINDOW_START: 'start of the reboot window, such as 14:00 or "Thu 23:00"',
  REBOOT_WINDOW_LENGTH: 'length of the reboot window, such as 1h30m',
} as const;

export type Settings = {
  readonly strategy: Strategy;
  /** The reboot window, or undefined if the machine may reboot at any time. */
  readonly window: RebootWindow | undefined;
  readonly options: Options;
};

type SettingsResult =
  | { readonly kind: 'run'; readonly settings: Settings }
  | {
      readonly kind: 'exit';
      readonly code: number;
      readonly stdout: string;
      readonly stderr: string;
    };

type Environment = Readonly<Record<string, string | undefined>>;

/**
 * Parses the flags and environment. Throws LocksmithError (E_STRATEGY or E_REBOOT_WINDOW) for an
 * invalid strategy or window.
 */
export function readSettings(args: readonly string[], environment: Environment): SettingsResult {
  const parsed = readOptions(args, environment, 'LOCKSMITHD');
  if (parsed.kind === 'help') return { kind: 'exit', code: 0, stdout: usage(), stderr: '' };
  if (parsed.kind === 'invalid') return usageError(parsed.problem);
  const { options, rest } = parsed;
  if (options.has('version')) {
    return { kind: 'exit', code: 0, stdout: `locksmithd version ${version}\n`, stderr: '' };
  }
  if (rest.length > 0) return usageError(`locksmithd does not accept arguments: ${rest.join(' ')}`);
  const variable = (name: keyof typeof variables): string =>
    environment[`LOCKSMITHD_${name}`] || environment[name] || '';
  const strategy = parseStrategy(variable('REBOOT_STRATEGY') || 'reboot');
  const window =
    strategy === 'off'
      ? undefined
      : parseWindow(variable('REBOOT_WINDOW_START'), variable('REBOOT_WINDOW_LENGTH'));
  return { kind: 'run', settings: { strategy, window, options } };
}

function parseStrategy(text: string): Strategy {
  const strategy = strategies.find((candidate) => candidate === text);
  if (strategy !== undefined) return strategy;
  const hint = 'Set REBOOT_STRATEGY to reboot, etcd-lock or off';
  throw new LocksmithError('E_STRATEGY', `unknown strategy: ${text}. ${hint}`);
}

function usageError(problem: string): SettingsResult {
  return { kind: 'exit', code: 2, stdout: '', stderr: `${problem}\n${usage()}` };
}

function usage(): string {
  return (
    'NAME:\n\tlocksmithd - reboot this machine when an update requires it\n\n' +
    `VERSION:\n\t${version}\n\n` +
    `OPTIONS:\n${formatHelpColumns('\t', optionHelpRows('LOCKSMITHD'))}\n` +
    `VARIABLES:\n${formatHelpColumns('\t', Object.entries(variables))}`
  );
}
