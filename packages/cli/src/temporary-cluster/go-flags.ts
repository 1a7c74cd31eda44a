// GOFLAGS for the command. `go test` repeats a cached result while its variables are the same, unless it has -count.
import { join } from 'node:path';
import { readLimitedSync } from '@corral/kit';
import type { Environment } from '../context/proxies.js';

const fileBytesMax = 1024 * 1024;

/** The variable hides what `go env -w` has stored, so it has to repeat that. */
export function goFlagsIn(given: Environment): string {
  const flags = given['GOFLAGS'] || storedFlags(given);
  return /(^|\s)--?(test\.)?count=/.test(flags) ? flags : `${flags} -count=1`.trim();
}

/** Read from Go's file: `go env` may download a toolchain, and `go` may not be on PATH. */
function storedFlags({ GOENV, HOME = '', XDG_CONFIG_HOME }: Environment): string {
  if (GOENV === 'off') return '';
  const configuration =
    process.platform === 'darwin'
      ? join(HOME, 'Library', 'Application Support')
      : XDG_CONFIG_HOME || join(HOME, '.config');
  try {
    const text = readLimitedSync(
      GOENV || join(configuration, 'go', 'env'),
      fileBytesMax,
    ).toString();
    return [...text.matchAll(/^GOFLAGS=(.*)$/gm)].at(-1)?.[1] ?? '';
  } catch {
    return '';
  }
}
