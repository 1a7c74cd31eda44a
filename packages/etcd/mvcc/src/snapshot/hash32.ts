// 32-bit MurmurHash3. It detects corruption but is not cryptographic.

export function hash32(bytes: Uint8Array, seed = 0): number {
  const { length } = bytes;
  let hash = seed;
  const view = new DataView(bytes.buffer, bytes.byteOffset, length);
  let offset = 0;
  for (; offset + 4 <= length; offset += 4) hash = mixWord(hash, view.getInt32(offset, true));
  // Pad the last partial word with zeros. The length is mixed in next, which distinguishes the
  // padding from real zero bytes.
  if (offset < length) hash ^= scramble(readTailWord(bytes, offset));
  hash ^= length;
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return (hash ^ (hash >>> 16)) >>> 0;
}

function readTailWord(bytes: Uint8Array, offset: number): number {
  const [a = 0, b = 0] = [bytes[offset], bytes[offset + 1]];
  const [c = 0, d = 0] = [bytes[offset + 2], bytes[offset + 3]];
  return a | (b << 8) | (c << 16) | (d << 24);
}

function mixWord(hash: number, word: number): number {
  const next = hash ^ scramble(word);
  return (Math.imul((next << 13) | (next >>> 19), 5) + 0xe6546b64) | 0;
}

function scramble(word: number): number {
  const product = Math.imul(word, 0xcc9e2d51);
  return Math.imul((product << 15) | (product >>> 17), 0x1b873593);
}
