// Planted bugs in coreos-cloudinit that its own tests must catch (C1).
import type { Mutant } from './mutant.js';

export const cloudConfigMutants: readonly Mutant[] = [
  {
    name: 'mask-fails-on-second-boot',
    rule: 'C1',
    does: 'fails to mask a unit that an earlier boot has masked',
    file: 'cloudinit/src/apply/root-target.ts',
    from: 'rmSync(target, { force: true });',
    to: 'if (lstatSync(target, { throwIfNoEntry: false })?.isFile() === true) rmSync(target);',
    judge: 'tests',
    tests: 'cloudinit/test/apply/second-boot.test.ts',
    violates: /a masked unit/,
  },
];
