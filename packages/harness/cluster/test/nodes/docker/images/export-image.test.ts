import { once } from 'node:events';
import { createServer } from 'node:http';
import type { ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { connectEngine } from '@corral/images/engine';
import { expect, it, onTestFinished } from 'vitest';
import { exportImage } from '../../../../src/nodes/docker/images/export-image.js';

/** Exports from a fake Docker daemon, to a receiver that rejects every archive. */
async function exportWith(
  respond: (response: ServerResponse) => unknown,
  signal?: AbortSignal,
): Promise<void> {
  const server = createServer(({ url = '' }, response) => {
    if (url.includes('/images/')) respond(response);
    else response.end(JSON.stringify({ Version: '26.1.5', ApiVersion: '1.45' }));
  });
  onTestFinished(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  const engine = await connectEngine({ DOCKER_HOST: `tcp://127.0.0.1:${port}` });
  await exportImage(
    engine,
    { name: 'app:1', id: 'sha256:1' },
    async (archive) => {
      throw new Error(`the node rejects ${await text(archive)}`);
    },
    signal,
  );
}

it("shows the host's error if it rejects the export", async () => {
  await expect(
    exportWith((response) => response.writeHead(500).end('{"message":"no layer"}')),
  ).rejects.toThrow(/cannot export app:1: no layer$/);
});

it('names the cause if an older engine cannot export a foreign platform', async () => {
  const body = '{"message":"unable to create manifests file: NotFound: content digest"}';

  await expect(exportWith((response) => response.writeHead(500).end(body))).rejects.toThrow(
    /needs Docker 28.1 .* API 1.45$/,
  );
});

it('shows an error that the host appends to the archive', async () => {
  const body = 'tar\0{"errorDetail":{"message":"no \\"layer\\""},"error":"no \\"layer\\""}\r\n';

  await expect(exportWith((response) => response.end(body))).rejects.toThrow(
    /cannot export app:1: no "layer"$/,
  );
});

it('blames the host if it disconnects during the export', async () => {
  await expect(
    exportWith((response) => response.write('tar', () => response.destroy())),
  ).rejects.toThrow('cannot export app:1');
});

it('does not wait for the host after an abort', async () => {
  const controller = new AbortController();

  await expect(
    exportWith(() => controller.abort(new Error('interrupted')), controller.signal),
  ).rejects.toThrow(/^interrupted$/);
});

it("keeps the receiver's error if the export succeeds", async () => {
  await expect(exportWith((response) => response.end('tar'))).rejects.toThrow(
    /^the node rejects tar$/,
  );
});
