import { expect, it, vi } from 'vitest';

it("round-trips long strings without Node's Buffer", async () => {
  const text = '\0\u00ff and more than sixteen bytes';
  const { ByteReader } = await import('../src/bytes.js');
  vi.resetModules();
  vi.stubGlobal('Buffer', undefined);
  const withoutBuffer = await import('../src/bytes.js').finally(() => vi.unstubAllGlobals());
  const writer = new withoutBuffer.ByteWriter();

  writer.latin1(text);

  expect(Buffer.isBuffer(writer.written())).toBe(false);
  expect(new ByteReader(writer.written(), (problem) => expect.fail(problem)).latin1()).toBe(text);
});
