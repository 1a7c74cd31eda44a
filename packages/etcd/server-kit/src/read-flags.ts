// Converts the command line and environment into a frozen configuration, or into the output and
// exit code with which the process should end.
import { parseGoBoolean } from '@corral/kit';
import { Refused, collectFlags } from './collect-flags.js';
import type { CollectedFlags, ConfigFile, Environment } from './collect-flags.js';
import { flagToEnvVar } from './program.js';
import type { ProgramSpec } from './program.js';

type ExitResult = {
  readonly kind: 'exit';
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
};

export type FlagsResult<Config> = { readonly kind: 'config'; readonly config: Config } | ExitResult;

/**
 * Parses the flags and builds the configuration with `convert`, which may throw `Refused`. Returns
 * an exit result instead for `--help`, `--version` and invalid flags.
 */
export function readFlags<Config>(
  input: {
    readonly program: ProgramSpec;
    readonly words: readonly string[];
    readonly environment: Environment;
    readonly file?: ConfigFile | undefined;
  },
  convert: (collected: CollectedFlags) => Config,
): FlagsResult<Readonly<Config>> {
  const { program, words: args, environment, file } = input;
  try {
    const collected = collectFlags(program, args, environment, file);
    if (parseGoBoolean(collected.values.get('version') ?? '') === true)
      return exitResult(0, versionText(program));
    const notices = [...collected.notices, ...checkUnsupportedFlags(program, collected.values)];
    return { kind: 'config', config: Object.freeze(convert({ ...collected, notices })) };
  } catch (error) {
    if (!(error instanceof Refused)) throw error;
    if (error.code === 0) return exitResult(0, error.message);
    // Call etcd2 "etcd" in the help hint, because its messages must match those of etcd 2.3.
    const command = program.name === 'etcd2' ? 'etcd' : program.name;
    return exitResult(
      error.code,
      '',
      error.message.replace("'etcd --help'", `'${command} --help'`),
    );
  }
}

function exitResult(code: number, stdout: string, stderr = ''): ExitResult {
  return { kind: 'exit', code, stdout, stderr: stderr === '' ? '' : `${stderr}\n` };
}

function versionText({ version: serverVersion }: ProgramSpec): string {
  const { arch, platform, version } = process;
  return (
    `etcd Version: ${serverVersion}\nGit SHA: corral\n` +
    `Go Version: none (Node ${version})\nGo OS/Arch: ${platform}/${arch}\n`
  );
}

/** Returns warnings about flags that have no effect. Throws `Refused` for unsupported flags. */
function checkUnsupportedFlags(
  { flags }: ProgramSpec,
  values: ReadonlyMap<string, string>,
): readonly string[] {
  return flags.flatMap(
    ({ name, missing: unsupportedReason, idle: noEffectReason, fallback, kind }) => {
      if (unsupportedReason === undefined && noEffectReason === undefined) return [];
      const value = values.get(name) ?? fallback;
      const isDefault =
        kind === 'boolean'
          ? parseGoBoolean(value) === parseGoBoolean(fallback)
          : value === fallback;
      if (isDefault) return [];
      if (unsupportedReason === undefined)
        return [`-${name}=${value} has no effect: ${noEffectReason ?? ''}`];
      const hint = `Remove -${name}, and unset ${flagToEnvVar(name)}`;
      throw new Refused(1, `-${name}=${value} is not supported: ${unsupportedReason}. ${hint}`);
    },
  );
}
