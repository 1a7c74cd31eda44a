// Rewrites parts of a module, which are selected by its syntax tree.
import type { ESTree } from 'rolldown/utils';

export type CodeEdit = { readonly start: number; readonly end: number; readonly text: string };

/** Applies the edits that `findEdit` returns for the nodes of `program`, except those inside another edit. */
export function editCode(
  code: string,
  program: ESTree.Program,
  findEdit: (node: ESTree.Node) => CodeEdit | undefined,
): string {
  const edits = listNodes(program).flatMap((node) => findEdit(node) ?? []);
  let result = '';
  let position = 0;
  for (const { start, end, text } of edits.sort((a, b) => a.start - b.start)) {
    if (start < position) continue;
    result += code.slice(position, start) + text;
    position = end;
  }
  return result + code.slice(position);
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
