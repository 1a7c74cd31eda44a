// Reads the `--cloud-config` options. In TARGET=FILE, the target is a role or a single node.
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { isCloudConfigTarget, readCloudConfig, slotOf, targetRole } from '@corral/cluster/dry-run';
import type {
  CloudConfigFile,
  CloudConfigTarget,
  ClusterSpec,
  NodePlan,
} from '@corral/cluster/dry-run';
import { shellQuote } from '@corral/kit';
import type { Context } from '../context/context.js';
import { UsageError } from '../render/error.js';
import { rejectUncopiedExample } from './shipped-examples.js';

/**
 * Reads the file of each TARGET=FILE option. If a target has several files, the last file wins, and `warn` is
 * called for each dropped file. A target may also be the name that one of `existingNodes` got from the
 * `hostname` in its cloud-config.
 */
export function readCloudConfigs(
  options: readonly string[],
  warn: (text: string) => void,
  existingNodes: readonly NodePlan[] = [],
): ClusterSpec['cloudConfigs'] {
  const files = new Map<CloudConfigTarget, CloudConfigFile>();
  for (const option of options) {
    const [name, path] = splitTarget(option);
    const target = findTarget(name, existingNodes);
    if (target === undefined) {
      throw new UsageError(
        `--cloud-config ${option}: expected central=FILE or worker=FILE, or a node by its position, as in n1=FILE or w2=FILE`,
      );
    }
    rejectUncopiedExample(path);
    const [previous, file] = [files.get(target), readCloudConfig(path)];
    const isRepeated = previous?.path !== undefined && previous.path === file.path;
    if (previous !== undefined && !isRepeated) warn(describeDroppedFile(target, previous, file));
    files.set(target, file);
  }
  return Object.fromEntries(files);
}

/** Reads the `--cloud-config` option of `corral node add`, which takes a FILE without `TARGET=`. */
export function readNodeFile(
  options: readonly string[],
  { folder: cwd }: Context,
): CloudConfigFile | undefined {
  const [file, second] = options;
  if (file === undefined) return undefined;
  if (second !== undefined)
    throw new UsageError(`--cloud-config ${second}: a node has only one file`);
  const { target } = parseFileArgument(file, cwd);
  if (target !== undefined) {
    const role = targetRole(target);
    throw new UsageError(`--cloud-config ${file}: omit "${target}=", and pass --role ${role}`);
  }
  if (file === '') throw new UsageError('--cloud-config: the file name is empty');
  rejectUncopiedExample(file, cwd);
  return readCloudConfig(file, resolve(cwd, file));
}

/** Parses FILE or TARGET=FILE. An argument that names an existing file has no target. */
export function parseFileArgument(
  argument: string,
  cwd: string,
): { readonly target?: CloudConfigTarget; readonly file: string } {
  const [target, file] = splitTarget(argument);
  const hasTarget = isCloudConfigTarget(target) && !existsSync(resolve(cwd, argument));
  return hasTarget ? { target, file } : { file: argument };
}

/**
 * Splits TARGET=FILE at the first `=`, because the file name may also contain `=`. If the argument has no
 * `=`, the target is empty.
 */
function splitTarget(argument: string): readonly [target: string, file: string] {
  const equalsIndex = argument.indexOf('=');
  return [argument.slice(0, Math.max(0, equalsIndex)), argument.slice(equalsIndex + 1)];
}

/**
 * Resolves the TARGET of TARGET=FILE to a role, or to a node's position such as `n1`. If `name` is both the
 * position of one node and the name of another, the position wins. The command that created the cluster then
 * means the same when it is repeated.
 */
function findTarget(name: string, nodes: readonly NodePlan[]): CloudConfigTarget | undefined {
  const isPosition = name === 'central' || nodes.some((node) => slotOf(node) === name);
  const namedNode = isPosition ? undefined : nodes.find((node) => node.name === name);
  if (namedNode !== undefined) return slotOf(namedNode);
  return isCloudConfigTarget(name) ? name : undefined;
}

function describeDroppedFile(
  target: CloudConfigTarget,
  dropped: CloudConfigFile,
  kept: CloudConfigFile,
): string {
  const role = targetRole(target);
  const prefix = role === 'central' ? 'n' : 'w';
  const example = [dropped, kept]
    .map(({ file }, i) => `--cloud-config ${shellQuote(`${prefix}${i + 1}=${file}`)}`)
    .join(' ');
  const reason = `${dropped.file} is not used, because ${kept.file} is also given for ${target}`;
  return `${reason}. To give each node its own file: ${example}`;
}
