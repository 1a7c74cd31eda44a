// Connects the harness of `corral run` and `corral try` to the command line and the terminal.
import type { HarnessContext } from '@corral/test-environment';
import type { Context } from '../context/context.js';
import { printErr } from '../context/context.js';
import { reportError } from '../render/error.js';
import { createProgress } from './options.js';
import type { CommonOptions } from './output-format.js';

export function createHarnessContext(flags: CommonOptions, context: Context): HarnessContext {
  const { folder, environment, home, signal, onLeave } = context;
  return {
    folder,
    environment,
    home,
    signal,
    onLeave,
    printErr: (text) => printErr(context, text),
    reportError: (error) => void reportError(error, context, {}),
    createProgress: (title) => createProgress({ quiet: flags.verbose !== true }, context, title),
    startFailNextServer: async (options) =>
      (await import('@corral/dashboard/fail-next')).startFailNextServer(options),
  };
}
