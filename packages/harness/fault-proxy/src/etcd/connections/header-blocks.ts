// Decodes and forwards the HTTP/2 header blocks in one direction of a connection. Once the proxy
// withholds a block, the receiver's HPACK table no longer matches the sender's, so all later blocks
// are re-encoded.
import {
  HpackDecoder,
  frameFlag,
  frameHeadBytes,
  buildFrame,
  frameType,
  headerFrames,
  writeStreamId,
} from '@corral/grpc/http2';
import { TooLargeError } from '@corral/kit';

/** The largest HPACK table that either side may use. This is the initial size on a new connection. */
export const tableBytesMax = 4_096;
const listBytesMax = 16 * 1024 * 1024;

export type HeaderBlock = {
  readonly id: number;
  readonly endsStream: boolean;
  readonly fields: readonly { readonly name: string; readonly value: string }[];
  readonly frames: readonly Buffer[];
};

type PartialBlock = {
  readonly id: number;
  readonly endsStream: boolean;
  readonly frames: Buffer[];
  readonly fragments: Buffer[];
  bytes: number;
};

export class HeaderBlocks {
  readonly #decoder = new HpackDecoder({ tableBytesMax, listBytesMax });
  #partial: PartialBlock | undefined;
  #mustReencode = false;
  /**
   * Whether the receiver has asked for a smaller HPACK table. If so, the next header block must announce the
   * new table size, or the receiver closes the connection.
   */
  isTableSizeReduced = false;

  /** Takes a HEADERS or CONTINUATION frame. Returns the header block once it is complete. */
  read(id: number, flags: number, frame: Buffer, fragment: Buffer): HeaderBlock | undefined {
    const endsStream = (flags & frameFlag.endStream) !== 0;
    const partial = (this.#partial ??= { id, endsStream, frames: [], fragments: [], bytes: 0 });
    partial.bytes += frame.length;
    if (partial.bytes > listBytesMax) throw new TooLargeError(listBytesMax);
    partial.frames.push(frame);
    partial.fragments.push(fragment);
    if ((flags & frameFlag.endHeaders) === 0) return undefined;
    this.#partial = undefined;
    const bytes = partial.fragments.length === 1 ? fragment : Buffer.concat(partial.fragments);
    const fields = this.#decoder.decode(bytes, 0, bytes.length);
    return { id: partial.id, endsStream: partial.endsStream, frames: partial.frames, fields };
  }

  /** Returns the frames that forward `block` right away. */
  forward(block: HeaderBlock): readonly Buffer[] {
    return this.#mustReencode ? this.#reencode(block) : block.frames;
  }

  /**
   * Call this instead of `forward` for a block that is not sent right away. Returns re-encoded frames that the
   * caller can safely send later, or drop.
   */
  withhold(block: HeaderBlock): readonly Buffer[] {
    this.#mustReencode = true;
    return this.#reencode(block);
  }

  /** Returns the frames to send for a HEADERS frame that the proxy built itself. */
  inject(frame: Buffer): readonly Buffer[] {
    if (!this.isTableSizeReduced) return [frame];
    // Re-encode all later blocks, because the reset below empties the HPACK table that they may refer to.
    this.#mustReencode = true;
    return prependTableReset([frame]);
  }

  #reencode(block: HeaderBlock): readonly Buffer[] {
    return this.isTableSizeReduced
      ? prependTableReset(encodeWithoutTable(block))
      : encodeWithoutTable(block);
  }
}

/** Prefixes the block with an HPACK update that sets the table size to 0 (RFC 7541, 4.2 and 6.3). */
function prependTableReset([first, ...rest]: readonly Buffer[]): readonly Buffer[] {
  if (first === undefined) return [];
  const [flags, id] = [first.readUInt8(4), first.readUInt32BE(5)];
  const keepFlag = (flag: number): number => flags & flag;
  return [
    buildFrame(frameType.headers, keepFlag(frameFlag.endStream), id, Buffer.from([0x20])),
    buildFrame(
      frameType.continuation,
      keepFlag(frameFlag.endHeaders),
      id,
      first.subarray(frameHeadBytes),
    ),
    ...rest,
  ];
}

function encodeWithoutTable({ id, endsStream, fields }: HeaderBlock): readonly Buffer[] {
  const frames = headerFrames(fields.map(({ name, value }) => [name, value] as const));
  for (const frame of frames) writeStreamId(frame, 0, id);
  const [first] = frames;
  if (first !== undefined && endsStream) first[4] = (first[4] ?? 0) | frameFlag.endStream;
  return frames;
}

export function findHeader({ fields }: HeaderBlock, headerName: string): string | undefined {
  return fields.find(({ name }) => name === headerName)?.value;
}
