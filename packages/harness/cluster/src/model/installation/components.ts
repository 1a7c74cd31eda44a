// The Corral programs that `corral dev` can deploy to a running cluster: their sources, their file
// names on a node, and how each is reloaded. Does no I/O.
import { ClusterError, builtinPrograms } from '@corral/kit';
import type { BuiltinProgram, ReloadStrategy, componentNames } from '@corral/kit';
import type { NodeStatus } from '../status/status.js';
import type { Role, ReplaceableName, Replacements } from '../plan/cluster-plan.js';
import { replaceableNames } from '../plan/replacements.js';

export type ComponentName = (typeof componentNames)[number];

export type Component = {
  readonly name: ComponentName;
  /** The program's name. On a node, its code is stored as PROGRAM.mjs. */
  readonly program: string;
  /** The main file, relative to the working tree. */
  readonly entry: string;
  /** A module whose exports the bundle re-exports, so that the bundle can also be imported as a library. */
  readonly library: string | undefined;
  /** The module that validates the component's options. The bundle exports it for `loadValidators`. */
  readonly validator?: string | undefined;
  /** Other names for the component: its program, and packages that only run as part of it. */
  readonly aliases: readonly string[];
  /** How a node starts running new code: for example by restarting a unit, or by rebooting. */
  readonly renewal: ReloadStrategy;
  /** The role whose nodes get the code, unless nodes are named. Defaults to both roles. */
  readonly role?: Role | undefined;
  /** Set if the code is the user's program from `--replace`. */
  readonly replacement?: { readonly name: ReplaceableName; readonly path: string };
};

export const components: readonly Component[] = builtinPrograms.flatMap(
  (builtin: BuiltinProgram) => {
    if (builtin.dev === undefined) return [];
    const {
      name,
      aliases = [],
      renewal: reloadStrategy,
      isLibrary = false,
      validator,
    } = builtin.dev;
    const sources = `packages/${builtin.package}/src`;
    return [
      {
        name: name as ComponentName,
        program: builtin.name,
        entry: `${sources}/${builtin.main}.ts`,
        library: isLibrary ? `${sources}/index.ts` : undefined,
        validator: validator && `${sources}/${validator}.ts`,
        aliases: [builtin.name, ...aliases].filter((alias) => alias !== name),
        renewal: reloadStrategy,
      },
    ];
  },
);

/** The name that stands for the discovery service wherever a node's name is expected. */
export const discoveryName = 'discovery';

/** Returns the unit of a component that runs as a service on nodes. */
export function findUnit({ renewal }: Component): string | undefined {
  return renewal.by === 'unit' ? renewal.unit : undefined;
}

/** Returns every component with this name or alias. `locksmith` selects two. */
export function selectComponents(nameOrAlias: string): readonly Component[] {
  return components.filter(
    ({ name, aliases }) => name === nameOrAlias || aliases.includes(nameOrAlias),
  );
}

/** Returns the first component with this name or alias. */
function lookUpComponent(nameOrAlias: string): Component | undefined {
  return selectComponents(nameOrAlias)[0];
}

/** Like `lookUpComponent`, but throws ClusterError E_USAGE with a list of the valid names. */
export function findComponent(nameOrAlias: string): Component {
  const component = lookUpComponent(nameOrAlias);
  if (component !== undefined) return component;
  const list = components
    .map(({ name, aliases }) => (aliases.length === 0 ? name : `${name} (${aliases.join(', ')})`))
    .join(', ');
  throw new ClusterError('E_USAGE', `unknown component "${nameOrAlias}". Components: ${list}`);
}

/** The subdirectory of a node's dev directory for the programs from `--replace`, which an upgrade leaves alone. */
export const replacementsDirName = 'own';

export function replacementProgram(name: ReplaceableName): string {
  return `${replacementsDirName}/${name}`;
}

/** Like `selectComponents`, but returns the user's program if it replaces the component in this cluster. */
export function selectDeployedComponents(
  nameOrAlias: string,
  replace: Replacements = {},
): readonly Component[] {
  return selectComponents(nameOrAlias).map((component) => {
    const isProxy = nameOrAlias === 'proxy';
    const name = isProxy ? 'proxy' : replaceableNames.find((other) => other === component.name);
    const path = name && replace[name];
    if (name === undefined || path === undefined)
      return isProxy ? { ...component, role: 'worker' } : component;
    const role = isProxy ? 'worker' : 'central';
    return { ...component, role, program: replacementProgram(name), replacement: { name, path } };
  });
}

/** Throws ClusterError E_USAGE if the component cannot open an inspector. */
export function requireInspectable({ name, renewal }: Component): void {
  if (renewal.by === 'unit' || renewal.by === 'cluster') return;
  const message = `only long-running programs can be inspected, not ${name}: it exits before a debugger could attach`;
  throw new ClusterError('E_USAGE', message);
}

/** Whether the node runs the component, or is configured to. */
export function runsOn(
  { renewal: reloadStrategy }: Component,
  { units }: Pick<NodeStatus, 'units'>,
): boolean {
  if (reloadStrategy.by === 'cluster') return false;
  if (reloadStrategy.by !== 'unit') return true;
  return units.some(
    ({ name, state, reason = '' }) =>
      name === reloadStrategy.unit && (state !== 'skipped' || reason.startsWith('starting')),
  );
}
