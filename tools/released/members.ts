// Lists the fields and methods that users can reach from the entry points of the npm package.
//
// A type is identified by a path from an export, because the names of unexported types may change. The
// steps of a path are `.name` (a member), `(0)` (a parameter), `()` (a result) and `[kill]` (the variants
// with that `kind`). Unions and containers, such as arrays and promises, add no step.
import { join } from 'node:path';
import { findPackageDir } from '@corral/kit/internal';
import { API, ModifierFlags, SymbolFlags } from 'typescript/sync';
import type { Checker, NodeHandle, Symbol as CompilerSymbol, Type } from 'typescript/sync';
import { createChecker } from './type-checker.js';

/** Maps a path, such as "corral: Cluster.status()", to the names of its fields and methods. */
export type MembersByPath = Readonly<Record<string, readonly string[]>>;

/** The types that each step leads to. */
type Steps = ReadonlyMap<string, readonly Type[]>;

/** The types of vitest to which Corral adds its matchers. */
const matcherTypes = ['ExpectStatic', 'Assertion'];

/** Returns the source file of each entry point of the npm package in the checkout `root`. */
export function findPublicEntries(root: string): Readonly<Record<string, string>> {
  const dir = join(root, findPackageDir(root, 'cluster'), 'src');
  return {
    corral: join(dir, 'index.ts'),
    'corral/check': join(dir, 'client/check/index.ts'),
    'corral/vitest': join(dir, 'vitest.ts'),
  };
}

/**
 * Lists each type under its shortest path. `releasedPaths` are listed too if they still exist, because a
 * new export may have given their types a shorter path.
 */
export function listMembers(
  root: string,
  entries: Readonly<Record<string, string>>,
  releasedPaths: readonly string[],
): MembersByPath {
  using compiler = new API({ cwd: root });
  const checker = createChecker(compiler, Object.values(entries), { types: ['node'] });
  const queue = new Map(
    Object.entries(entries).flatMap(([entry, file]) => listExportedTypes(checker, entry, file)),
  );
  const exportPaths = new Set(queue.keys());
  const releasedPrefixes = new Set(releasedPaths.flatMap(listPrefixes));
  const visited = new Set<string>();
  const members: Record<string, readonly string[]> = {};
  // A Map iterator also visits the entries that are added during the loop.
  for (const [path, wrappedTypes] of queue) {
    const types = unwrap(checker, wrappedTypes);
    const identity = types
      .map(({ id }) => id)
      .sort((a, b) => a - b)
      .join();
    if (visited.has(identity) && !releasedPrefixes.has(path)) continue;
    visited.add(identity);
    const steps = listSteps(checker, types, exportPaths.has(path));
    const names = [...steps.keys()].flatMap((step) => (step.startsWith('.') ? step.slice(1) : []));
    if (names.length > 0) members[path] = names;
    for (const [step, targets] of steps) queue.set(path + step, targets);
  }
  return members;
}

/** A class has two types: `NAME` for its instances, and `typeof NAME` for its static members. */
function listExportedTypes(
  checker: Checker,
  entry: string,
  file: string,
): [string, readonly Type[]][] {
  const module = checker.getSymbolOfSourceFile(file);
  if (module === undefined) throw new Error(`${file}, the source of ${entry}, is not a module`);
  return checker.getExportsOfModule(module).flatMap((exported) => {
    const isAlias = (exported.flags & SymbolFlags.Alias) !== 0;
    const symbol = isAlias ? checker.getAliasedSymbol(exported) : exported;
    const types: [string, readonly Type[]][] = [];
    if ((symbol.flags & SymbolFlags.Type) !== 0)
      types.push([`${entry}: ${exported.name}`, [checker.getDeclaredTypeOfSymbol(symbol)]]);
    if ((checker.getSymbolFlags(exported, true) & SymbolFlags.Value) !== 0)
      types.push([`${entry}: typeof ${exported.name}`, [checker.getTypeOfSymbol(symbol)]]);
    return types;
  });
}

function listPrefixes(path: string): readonly string[] {
  return [...path.matchAll(/[.([]|$/g)].map(({ index }) => path.slice(0, index));
}

/** Returns the object types among `types`, their variants and their contents. */
function unwrap(checker: Checker, types: readonly Type[]): readonly Type[] {
  const queue = new Set(types);
  const objects: Type[] = [];
  for (const type of queue) {
    const contents: Type[] = [];
    if (type.isUnionType()) contents.push(...type.getTypes());
    else if (type.isObjectType() || type.isIntersectionType()) {
      const { name = '', declarations = [] } = type.getSymbol() ?? {};
      const isContainer = declarations.every(isInLibrary) && !matcherTypes.includes(name);
      if (type.isTypeReference() && isContainer) contents.push(...checker.getTypeArguments(type));
      else objects.push(type);
      contents.push(...type.getIndexInfos().map(({ valueType }) => valueType));
      // The fixtures of a vitest test are the argument of its type.
      if (type.getAliasSymbol()?.name === 'TestAPI') contents.push(...type.getAliasTypeArguments());
    }
    for (const content of contents) queue.add(content);
  }
  return objects;
}

/** A library's function is followed only to its result, and only if Corral exports it, like `expect`. */
function listSteps(checker: Checker, types: readonly Type[], isExport: boolean): Steps {
  const steps = new Map<string, readonly Type[]>();
  const add = (step: string, type: Type) => steps.set(step, [...(steps.get(step) ?? []), type]);
  for (const type of types) {
    for (const member of type.getProperties().filter(isPublicMember)) {
      const memberType = checker.getTypeOfSymbol(member);
      // The name of a symbol key, such as Symbol.dispose, ends in an ID that differs between runs.
      add(`.${member.name.replace(/^__(@\w+)@\d+$/, '$1')}`, memberType);
      if (member.name !== 'kind') continue;
      for (const kind of memberType.isUnionType() ? memberType.getTypes() : [memberType])
        if (kind.isStringLiteralType()) add(`[${kind.value}]`, type);
    }
    for (const signature of [...type.getCallSignatures(), ...type.getConstructSignatures()]) {
      const isPublic =
        signature.declaration !== undefined && isPublicDeclaration(signature.declaration);
      if (isPublic || isExport) add('()', signature.getReturnType());
      if (!isPublic) continue;
      for (const [i, parameter] of signature.getParameters().entries())
        add(`(${i})`, checker.getTypeOfSymbol(parameter));
    }
  }
  return steps;
}

function isPublicMember({ name, declarations }: CompilerSymbol): boolean {
  if (name === 'prototype' || name.includes('#')) return false;
  // The keys of a Record have no declarations.
  return declarations.length === 0 || declarations.some(isPublicDeclaration);
}

function isPublicDeclaration(declaration: NodeHandle): boolean {
  if (isInLibrary(declaration)) return false;
  const { modifierFlags = 0 } = declaration.resolve() as { readonly modifierFlags?: number };
  return (modifierFlags & ModifierFlags.NonPublicAccessibilityModifier) === 0;
}

function isInLibrary({ path }: NodeHandle): boolean {
  return path.endsWith('.d.ts') || path.includes('/node_modules/');
}
