// The programs of ours that `corral dev` can put into a running cluster: what they are made of, what
// their file is called on a node, and what has to happen there for them to run anew. Pure.
import { ClusterError, builtinPrograms } from '@corral/kit';
import type { BuiltinProgram, ReloadStrategy, componentNames } from '@corral/kit';
import type { NodeStatus } from '../../model/status/status.js';

export type ComponentName = (typeof componentNames)[number];

export type Component = {
  readonly name: ComponentName;
  /** The program; its code lies on a node as PROGRAM.mjs. */
  readonly program: string;
  /** The file that is started, below the working tree. */
  readonly entry: string;
  /** Other exports of the bundle, for those who load it instead of starting it. */
  readonly library: string | undefined;
  /** Other words for it: its program, and parts that run nowhere else. */
  readonly aliases: readonly string[];
  readonly renewal: ReloadStrategy;
};

export const components: readonly Component[] = builtinPrograms.flatMap((own: BuiltinProgram) => {
  if (own.dev === undefined) return [];
  const { name, aliases = [], renewal, isLibrary = false } = own.dev;
  const sources = `packages/${own.package}/src`;
  return [
    {
      name: name as ComponentName,
      program: own.name,
      entry: `${sources}/${own.main}.ts`,
      library: isLibrary ? `${sources}/index.ts` : undefined,
      aliases: [own.name, ...aliases].filter((word) => word !== name),
      renewal,
    },
  ];
});

/** A component by its name or another word for it. */
export function componentOf(word: string): Component | undefined {
  return components.find(({ name, aliases }) => name === word || aliases.includes(word));
}

/** Throws ClusterError E_USAGE that lists what there is. */
export function findComponent(word: string): Component {
  const found = componentOf(word);
  if (found !== undefined) return found;
  const list = components
    .map(({ name, aliases }) => (aliases.length === 0 ? name : `${name} (${aliases.join(', ')})`))
    .join(', ');
  throw new ClusterError('E_USAGE', `unknown component "${word}". Components: ${list}`);
}

/** True where the component is at work on a node, or would be. */
export function runsOn({ renewal }: Component, { units }: Pick<NodeStatus, 'units'>): boolean {
  if (renewal.by === 'cluster') return false;
  if (renewal.by !== 'unit') return true;
  return units.some(({ name, state }) => name === renewal.unit && state !== 'skipped');
}
