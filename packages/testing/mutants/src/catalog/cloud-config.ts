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
  {
    name: 'cloudinit-reboot-locks-existing-password',
    rule: 'C1',
    does: "erases an existing user's password if the cloud-config has none",
    file: 'cloudinit/src/apply/accounts.ts',
    from: "    if (user.passwd !== '') setPassword(files, user.name, user.passwd);",
    to: "    setPassword(files, user.name, user.passwd === '' ? '*' : user.passwd);",
    judge: 'tests',
    tests: 'cloudinit/test/apply/accounts.test.ts',
    violates: /keeps what was changed on the machine/,
  },
];
