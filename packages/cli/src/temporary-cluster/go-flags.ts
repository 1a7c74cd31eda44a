// GOFLAGS for the command. `go test` repeats a cached result while its variables are the same, unless it has -count.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Environment } from '../context/proxies.js';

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
    const text = readFileSync(GOENV || join(configuration, 'go', 'env'), 'utf8');
    return [...text.matchAll(/^GOFLAGS=(.*)$/gm)].at(-1)?.[1] ?? '';
  } catch {
    return '';
  }
}
