// Facts and advice that depend only on the host's operating system. See engine-info.ts for the facts that
// depend on the Docker daemon.
import type { Remedy } from '@corral/kit';
import { advise } from '@corral/kit';

export function isLinuxHost(): boolean {
  return process.platform === 'linux';
}

/**
 * Whether this host must run the Docker daemon in a virtual machine. Every system but Linux must, because
 * Linux containers need a Linux kernel.
 */
export function needsVm(): boolean {
  return !isLinuxHost();
}

/** What a user without a usable Docker daemon can do instead. */
const processRuntimeRemedy: Remedy = isLinuxHost()
  ? 'corral up --runtime process  # does not need Docker'
  : 'use "corral run" or "corral try" without --runtime docker: they then need no Docker';

export const processRuntimeAdvice = advise(
  processRuntimeRemedy,
  isLinuxHost() ? '--runtime process  # does not need Docker' : processRuntimeRemedy,
);
