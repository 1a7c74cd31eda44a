// Implements `corral dev`, which builds a component from the working tree and rolls it out to
// running nodes, once or after every change. `--reset` restores the installed code.
import { TypeChecker, components, findComponent, findWorkingTree } from '@corral/cluster/dev';
import { selectComponents } from '@corral/cluster/internal';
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
  const selection = selectComponents(componentName);
  const tree = findWorkingTree(flags.from ?? import.meta.dirname);
  const cluster = await openCluster(undefined, flags, context);
  const nodes = await resolveNodeNames(cluster, component, targets);
  const shouldCheckTypes = flags.check ?? flags.watch === true;
  const checker = shouldCheckTypes
    ? new TypeChecker(selection, tree, { isAwaited: flags.watch !== true })
    : undefined;
  const session = new DevSession({
    cluster,
    name: selection.length > 1 ? componentName : component.name,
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
      await watchUntilInterrupted(session, tree, flags, context);
      exit(130);
    } else {
      await session.deploy();
      context.signal.throwIfAborted();
    }
  } finally {
    checker?.[Symbol.dispose]();
  }
}
