// Creates a type checker that resolves Corral's packages to their sources.
import { ModuleKind, ScriptTarget } from 'typescript/sync';
import type { API, Checker } from 'typescript/sync';

export function createChecker(
  compiler: API,
  rootFiles: string[],
  libraries: { readonly types: string[]; readonly noLib?: boolean },
): Checker {
  const compilerOptions = {
    module: ModuleKind.NodeNext,
    target: ScriptTarget.ES2023,
    customConditions: ['@corral/source'],
    ...libraries,
  };
  const snapshot = compiler.createSnapshot({
    createPrograms: [{ rootFiles, compilerOptions }],
  });
  const checker = snapshot.getProject(snapshot.operation.createdPrograms[0].id)?.checker;
  if (checker === undefined) throw new Error('the compiler has no project of the packages');
  return checker;
}
