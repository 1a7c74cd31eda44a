// Rewrites parts of a module, which are selected by its syntax tree.
import type { ESTree } from 'rolldown/utils';

export type CodeEdit = { readonly start: number; readonly end: number; readonly text: string };

/** Applies the edits that `findEdit` returns for the nodes of `program`. They must not overlap. */
export function editCode(
  code: string,
  program: ESTree.Program,
  findEdit: (node: ESTree.Node) => CodeEdit | undefined,
): string {
  return listNodes(program)
    .flatMap((node) => findEdit(node) ?? [])
    .sort((a, b) => b.start - a.start)
    .reduce(
      (result, { start, end, text }) => result.slice(0, start) + text + result.slice(end),
      code,
    );
}

export function isImportMeta(node: ESTree.Node): boolean {
  return node.type === 'MetaProperty' && node.meta.name === 'import';
}

export function listNodes(program: ESTree.Program): readonly ESTree.Node[] {
  return [...walk(program)];
}

function* walk(node: unknown): Generator<ESTree.Node> {
  if (typeof node !== 'object' || node === null) return;
  if ('type' in node && typeof node.type === 'string') yield node as ESTree.Node;
  for (const child of Object.values(node)) yield* walk(child);
}
