// Implements `corral dev`, which builds a component from the working tree and rolls it out to
// running nodes, once or after every change. `--reset` restores the installed code.
import { realpathSync } from 'node:fs';
import {
  TypeChecker,
  components,
  findComponent,
  findWorkingTree,
  selectDeployedComponents,
  watchProgram,
  watchTree,
} from '@corral/cluster/dev';
import { shellQuote, tryOrUndefined } from '@corral/kit';
import type { Context } from '../../context/context.js';
import { UsageError } from '../../render/error.js';
import { readOutputFormat } from '../../options/output-format.js';
import { openCluster } from '../../options/select-cluster.js';
import { resolveNodeNames } from './options.js';
import type { DevFlags } from './options.js';
import { reset } from './reset.js';
import { DevSession } from './session.js';
import { watchUntilInterrupted } from './watch.js';

export async function runDev(
  componentName: string | undefined,
  targets: readonly string[],
  flags: DevFlags,
  context: Context,
  exit: (code: number) => void,
): Promise<void> {
  const format = readOutputFormat(flags);
  if (flags.reset === true) {
    await reset(componentName, targets, flags, format, context);
    return;
  }
  if (componentName === undefined) {
    throw new UsageError(`specify a component: ${components.map(({ name }) => name).join(', ')}`);
  }
  if (componentName === 'cli')
    throw new UsageError('the cli runs on no node; to rebuild it: npm run package');
  const component = findComponent(componentName);
  const cluster = await openCluster(undefined, flags, context);
  const selection = selectDeployedComponents(componentName, cluster.plan.replace);
  const program = selection[0]?.replacement?.path;
  if (program !== undefined && (flags.inspect ?? flags.inspectBrk ?? flags.from ?? flags.check))
    throw new UsageError(
      `--inspect, --from and --check apply to Corral's own components, but this cluster runs ${program}`,
    );
  const tree =
    program ?? (flags.from === undefined ? findOwnTree(context) : findWorkingTree(flags.from));
  const nodes = await resolveNodeNames(cluster, component, targets);
  const shouldCheckTypes = program === undefined && (flags.check ?? flags.watch === true);
  const checker = shouldCheckTypes
    ? new TypeChecker(selection, tree, { isAwaited: flags.watch !== true })
    : undefined;
  const session = new DevSession({
    cluster,
    name: selection.length > 1 || componentName === 'proxy' ? componentName : component.name,
    components: selection,
    tree,
    nodes,
    checker,
    flags,
    format,
    context,
  });
  try {
    if (flags.watch === true) {
      await watchUntilInterrupted(
        session,
        tree,
        flags,
        context,
        program === undefined ? watchTree : watchProgram,
      );
      exit(130);
    } else {
      await session.deploy();
      context.signal.throwIfAborted();
    }
  } finally {
    checker?.[Symbol.dispose]();
  }
}

/** In a git worktree, `PATH` may lead to the first clone's command, which would deploy none of the user's edits. */
function findOwnTree({ folder }: Context): string {
  const own = findWorkingTree(import.meta.dirname);
  const current = tryOrUndefined(() => findWorkingTree(folder));
  if (current === undefined || realpathSync(current) === realpathSync(own)) return own;
  throw new UsageError(
    `this command belongs to the clone ${own}, but you are in another one: choose the code to deploy with --from ${shellQuote(current)} or --from ${shellQuote(own)}`,
  );
}
