// Tests how the layer store is locked and released, with a fake in place of its temporary container.
import { PassThrough } from 'node:stream';
import type Docker from 'dockerode';
import { beforeEach, expect, it, vi } from 'vitest';
import { withLayerStore } from '../../../../src/nodes/docker/images/layer-store.js';
import type { StoreAccess } from '../../../../src/nodes/docker/images/layer-store.js';

const fakes = vi.hoisted(() => ({
  create: vi.fn<(engine: unknown, options: Docker.ContainerCreateOptions) => Promise<unknown>>(),
  exec: vi.fn<(engine: unknown, container: string, args: string[]) => unknown>(),
  remove: vi.fn(),
}));
vi.mock('@corral/images/engine', async (original) => ({
  ...(await original<object>()),
  createContainer: fakes.create,
}));
vi.mock('../../../../src/nodes/docker/exec/exec.js', () => ({ execInContainer: fakes.exec }));
vi.mock('../../../../src/nodes/docker/engine/removal.js', () => ({
  removeContainer: fakes.remove,
}));
vi.mock('../../../../src/model/installation/installation.js', () => ({
  findInstallation: () => ({ layerProgram: import.meta.filename }),
}));

const image = { name: 'app', id: 'id', diffIds: [] };

beforeEach(() => void vi.resetAllMocks());

/** The container prints `output` when it starts, or exits if that is empty. */
function createAccess(options: Partial<StoreAccess>, output = 'locked\n'): StoreAccess {
  const stream = new PassThrough();
  fakes.create.mockResolvedValue({
    id: 'lock',
    attach: () => Promise.resolve(stream),
    start: () => Promise.resolve(output === '' ? stream.end() : stream.write(output)),
    wait: () => Promise.resolve(),
  });
  const modem = { demuxStream: (from: PassThrough, to: PassThrough) => from.pipe(to) };
  return { engine: { docker: { modem } }, purpose: 'fill', ...options } as unknown as StoreAccess;
}

it.each([
  [{ purpose: 'read' }, ['--shared', '--timeout=60'], false],
  [{ purpose: 'fill' }, ['--shared', '--timeout=60'], true],
  [{ purpose: 'remove' }, ['--exclusive', '--timeout=60'], false],
  [{ purpose: 'remove', waitsForLock: false }, ['--exclusive', '--nonblock'], false],
] as const)('for %j locks with %j, and has privileges: %s', async (options, flags, runsDocker) => {
  const access = createAccess(options);

  const removalsDuringUse = await withLayerStore(access, () =>
    Promise.resolve().then(() => fakes.remove.mock.calls.length),
  );

  const { Entrypoint, HostConfig } = fakes.create.mock.lastCall![1];
  expect(Entrypoint).toEqual(expect.arrayContaining([...flags]));
  expect(HostConfig!.CapAdd).toEqual(runsDocker ? expect.arrayContaining(['SYS_ADMIN']) : []);
  expect([removalsDuringUse, fakes.remove.mock.calls]).toEqual([0, [[access.engine, 'lock']]]);
});

it('makes a fill wait for other fills, but not a lease', async () => {
  fakes.exec.mockReturnValue({ code: 0, stdout: '7' });

  const bytes = await withLayerStore(createAccess({}), async (run) => {
    await run('lease', { holder: 'cluster', image });
    return run('fill', image);
  });

  expect(fakes.exec.mock.calls.map(([, , args]) => args[0] === 'flock')).toEqual([false, true]);
  expect(bytes).toBe(7);
});

it.each([
  ['another command is using it', 'another command is using it\n', undefined],
  ['its container has exited', '', undefined],
  ['another image is still being unpacked', 'locked\n', { code: 75, stderr: '' }],
  ['no space left', 'locked\n', { code: 1, stderr: 'no space left\n' }],
  ['exit code 137', 'locked\n', { code: 137, stderr: '' }],
])('fails with "%s", and releases the store', async (reason, output, result) => {
  fakes.exec.mockReturnValue(result);

  const filled = withLayerStore(createAccess({}, output), (run) => run('fill', image));

  await expect(filled).rejects.toMatchObject({ code: 'E_FAILED' });
  await expect(filled).rejects.toThrow(reason);
  expect(fakes.exec).toHaveBeenCalledTimes(result === undefined ? 0 : 1);
  expect(fakes.remove).toHaveBeenCalledOnce();
});
