// Chooses the development code of an added node: each program that all its peers have in the same
// version. Code that is being tried on only some of them stays there.
import { listCode, readCode, writeCode } from '../../model/installation/code-files.js';
import { withoutInspector } from '../../model/installation/inspector-code.js';
import { loadValidators } from '../../model/installation/load-validators.js';
import type { Role } from '../../model/plan/cluster-plan.js';
import type { WithValidators } from '../../model/plan/validators.js';
import type { NodeHandle } from '../../model/runtime/runtime.js';

export type InheritedCode = WithValidators & { copyTo(node: NodeHandle): void };

/** The peers are the running nodes with `role`, or all running nodes if there are none. */
export async function findInheritedCode(
  runningNodes: readonly NodeHandle[],
  role: Role,
): Promise<InheritedCode> {
  const sameRole = runningNodes.filter(({ plan }) => plan.role === role);
  const [dir, ...otherDirs] = (sameRole.length === 0 ? runningNodes : sameRole).map(
    ({ devDir }) => devDir,
  );
  if (dir === undefined) return { copyTo: () => undefined };
  const otherCode = otherDirs.map(listCode);
  const programs = Object.entries(listCode(dir))
    .filter(([program, hash]) => otherCode.every((code) => code[program] === hash))
    .map(([program]) => program);
  return {
    validators: { shared: await loadValidators(dir, programs) },
    copyTo({ devDir }) {
      for (const program of programs)
        writeCode(devDir, program, withoutInspector(readCode(dir, program) ?? ''));
    },
  };
}
