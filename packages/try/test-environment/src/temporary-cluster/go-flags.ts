// Adds `-count=1` to GOFLAGS. Without it, `go test` prints a cached result as long as the
// environment variables are unchanged.
import { join } from 'node:path';
import type { Environment } from '@corral/cluster';
import { readLimitedSync } from '@corral/kit';

const fileBytesMax = 1024 * 1024;

/**
 * Returns GOFLAGS with `-count=1` added, unless it already has a `-count` flag. The result includes the flags
 * stored by `go env -w`, which setting GOFLAGS would otherwise hide.
 */
export function uncachedGoFlags(environment: Environment): string {
  const flags = environment['GOFLAGS'] || readStoredFlags(environment);
  return /(^|\s)--?(test\.)?count=/.test(flags) ? flags : `${flags} -count=1`.trim();
}

/** Reads Go's config file directly, because `go env` could download a toolchain, and `go` may not be on PATH. */
function readStoredFlags({ GOENV, HOME = '', XDG_CONFIG_HOME }: Environment): string {
  if (GOENV === 'off') return '';
  const configDir =
    process.platform === 'darwin'
      ? join(HOME, 'Library', 'Application Support')
      : XDG_CONFIG_HOME || join(HOME, '.config');
  try {
    const text = readLimitedSync(GOENV || join(configDir, 'go', 'env'), fileBytesMax).toString();
    return [...text.matchAll(/^GOFLAGS=(.*)$/gm)].at(-1)?.[1] ?? '';
  } catch {
    return '';
  }
}
