// Tests where Corral looks for a Docker daemon on macOS.
import { expect, it, onTestFinished, vi } from 'vitest';
import { candidateEndpoints } from '../../src/engine/endpoints.js';

it('lists the sockets of Docker Desktop, Colima and OrbStack after the default one', () => {
  const platform = vi.spyOn(process, 'platform', 'get').mockReturnValue('darwin');
  onTestFinished(() => platform.mockRestore());

  expect(candidateEndpoints({}, '/Users/nobody').map(({ address }) => address)).toEqual([
    'unix:///var/run/docker.sock',
    'unix:///Users/nobody/.docker/run/docker.sock',
    'unix:///Users/nobody/.colima/default/docker.sock',
    'unix:///Users/nobody/.orbstack/run/docker.sock',
  ]);
});
