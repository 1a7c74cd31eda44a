// Chooses the development code for a node that is being added. The node inherits each program that all its
// peers have in the same version. It does not inherit code that is deployed on only some of them.
import { listCode, readCode, writeCode } from '../../model/installation/code-files.js';
import { withoutInspector } from '../../model/installation/inspector-code.js';
import { loadValidators } from '../../model/installation/load-validators.js';
import type { Role } from '../../model/plan/cluster-plan.js';
import type { WithValidators } from '../../model/plan/validators.js';
import type { NodeHandle } from '../../model/runtime/runtime.js';

type InheritedCode = WithValidators & { copyTo(node: NodeHandle): void };

/**
 * Returns the code that a new node inherits from its peers. The peers are the running nodes with `role`, or
 * all running nodes if none has that role.
 */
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
