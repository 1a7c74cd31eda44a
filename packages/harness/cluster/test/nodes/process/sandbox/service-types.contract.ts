import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import type { StartNode } from '../../../support/process-node.js';

export function describeServiceTypes(userDescription: string, startNode: StartNode): void {
  describe(`a sandboxed service, run by ${userDescription}`, () => {
    it('supports Type=forking, Type=notify, resource limits and RuntimeDirectory=', async () => {
      const daemon = `setsid sh -c 'echo $$$$ >/run/forking.pid; exec sleep 600' >/dev/null 2>&1 &`;
      const { unit, log, root } = await startNode({
        forking: `Type=forking\nPIDFile=/run/forking.pid\nExecStart=/bin/sh -c "${daemon}"`,
        guessed: 'Type=forking\nExecStart=/bin/sh -c "setsid sleep 601 >/dev/null 2>&1 &"',
        notify:
          'Type=notify\nUser=core\nExecStart=/bin/sh -c "systemd-notify --ready --status serves; exec sleep 602"',
        limited:
          'Type=oneshot\nRemainAfterExit=yes\nLimitNOFILE=100\nNice=3\nUser=core\nRuntimeDirectory=limited\n' +
          'ExecStart=/bin/sh -c "ulimit -n; nice; touch $$RUNTIME_DIRECTORY/here; echo $$RUNTIME_DIRECTORY"',
      });

      const states = await Promise.all(['forking', 'guessed', 'notify', 'limited'].map(unit));
      expect(states.map((unitState) => unitState?.state)).toEqual([
        'active',
        'active',
        'active',
        'active',
      ]);
      expect(states[2]?.reason).toBe('serves');
      expect(log('limited')).toBe('100\n3\n/run/limited\n');
      expect(existsSync(join(root, 'run/limited/here'))).toBe(true);
      expect(existsSync(join(root, 'run/forking.pid'))).toBe(true);
    });
  });
}
