// Runs tests on process nodes and on containers, as far as this host can boot them. The summary of the
// run says why a runtime was skipped.
import type { RuntimeKind } from '@corral/cluster';
import { useNodeImage } from '@corral/cluster/testing';
import { reportNotTested } from '@corral/kit/testing';
import { describe } from 'vitest';
import type { TestOptions } from 'vitest';
import { findRuntimeSkipReason } from './runtimes.js';

type DefineTests = (runtime: RuntimeKind) => void;

const skipReasons = {
  process: await findRuntimeSkipReason('process'),
  docker: await findRuntimeSkipReason('docker'),
};

/** If the result is false, the reason is reported. */
export function canBoot(runtime: RuntimeKind): boolean {
  const reason = skipReasons[runtime];
  if (reason !== undefined) reportNotTested(reason);
  return reason === undefined;
}

/** Defines one suite for each runtime, whose name replaces `%s` in `title`. */
export function describeEachRuntime(
  title: string,
  ...args: readonly [DefineTests] | readonly [TestOptions, DefineTests]
): void {
  const [options, defineTests] = args.length === 1 ? [{}, args[0]] : args;
  for (const runtime of ['process', 'docker'] as const) {
    describe.runIf(canBoot(runtime))(title.replace('%s', runtime), options, () => {
      useNodeImage(runtime);
      defineTests(runtime);
    });
  }
}
