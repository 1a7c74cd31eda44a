// A 128-bit hash of a store's content, used to detect diverged members. It is not cryptographic:
// anyone who chooses keys and values can create collisions.
//
// The hash consists of four 32-bit lanes. Each node is hashed with its key and fields, and the
// results are summed per lane. Addition is commutative, so the order of a directory's children does
// not matter and nothing has to be sorted.
import type { TreeNode } from './node.js';

/** Hashes the store index and all nodes to 32 hex digits. */
export function contentHash(root: TreeNode, index: number): string {
  const sum = new Uint32Array(4);
  const lanes = new Uint32Array(4);
  const scratch = new DataView(new ArrayBuffer(8));
  mixNumber(initLanes(lanes), index, scratch);
  addLanes(sum, finalize(lanes));
  // Each stack entry keeps the hash state of the directory's key. Children continue from that
  // state, so that deep trees do not hash the same key prefix repeatedly.
  const stack = [{ directory: root, state: initLanes(new Uint32Array(4)) }];
  for (let frame = stack.pop(); frame !== undefined; frame = stack.pop()) {
    for (const node of frame.directory.children?.values() ?? []) {
      lanes.set(frame.state);
      mixString(lanes, node.name);
      if (node.children !== undefined) stack.push({ directory: node, state: lanes.slice() });
      mixFields(lanes, node, scratch);
      addLanes(sum, finalize(lanes));
    }
  }
  return Array.from(sum, (lane) => lane.toString(16).padStart(8, '0')).join('');
}

/**
 * Mixes in a node's fields. The leading flags distinguish an empty file from a directory, and no
 * TTL from an expiration of 0.
 */
function mixFields(lanes: Uint32Array, node: TreeNode, scratch: DataView): void {
  mixWord(lanes, (node.value === undefined ? 1 : 2) + (node.ttl === undefined ? 4 : 8));
  mixString(lanes, node.value ?? '');
  mixNumber(lanes, node.createdIndex, scratch);
  mixNumber(lanes, node.modifiedIndex, scratch);
  mixNumber(lanes, node.ttl?.expiration ?? 0, scratch);
}

function initLanes(lanes: Uint32Array): Uint32Array {
  lanes[0] = 0x6a09e667;
  lanes[1] = 0xbb67ae85;
  lanes[2] = 0x3c6ef372;
  lanes[3] = 0xa54ff53a;
  return lanes;
}

/**
 * Mixes a 32-bit word into all four lanes. Each lane also depends on its neighbor, so that the
 * lanes act as one 128-bit state.
 */
function mixWord(lanes: Uint32Array, word: number): void {
  const [a = 0, b = 0, c = 0, d = 0] = [lanes[0], lanes[1], lanes[2], lanes[3]];
  const first = b ^ Math.imul(a ^ word, 0x239b961b);
  lanes[0] = first;
  lanes[1] = c ^ Math.imul(b ^ word, 0xab0e9789);
  lanes[2] = d ^ Math.imul(c ^ word, 0x38b34ae5);
  lanes[3] = first ^ Math.imul(d ^ word, 0xa1e38b93);
}

/**
 * Mixes in a string, two UTF-16 code units at a time. The length goes first, so that ("ab", "c")
 * and ("a", "bc") hash differently.
 */
function mixString(lanes: Uint32Array, text: string): void {
  mixWord(lanes, text.length);
  let i = 0;
  for (; i + 1 < text.length; i += 2) {
    mixWord(lanes, text.charCodeAt(i) | (text.charCodeAt(i + 1) << 16));
  }
  if (i < text.length) mixWord(lanes, text.charCodeAt(i));
}

function mixNumber(lanes: Uint32Array, value: number, scratch: DataView): void {
  scratch.setFloat64(0, value, true);
  mixWord(lanes, scratch.getUint32(0, true));
  mixWord(lanes, scratch.getUint32(4, true));
}

/** Runs a last round of mixing, then applies the MurmurHash3 finalizer to each lane. */
function finalize(lanes: Uint32Array): Uint32Array {
  for (let round = 0; round < 4; round += 1) mixWord(lanes, round);
  for (let lane = 0; lane < 4; lane += 1) {
    let bits = lanes[lane] ?? 0;
    bits = Math.imul(bits ^ (bits >>> 16), 0x85ebca6b);
    bits = Math.imul(bits ^ (bits >>> 13), 0xc2b2ae35);
    lanes[lane] = bits ^ (bits >>> 16);
  }
  return lanes;
}

function addLanes(sum: Uint32Array, lanes: Uint32Array): void {
  for (let lane = 0; lane < 4; lane += 1) sum[lane] = (sum[lane] ?? 0) + (lanes[lane] ?? 0);
}
