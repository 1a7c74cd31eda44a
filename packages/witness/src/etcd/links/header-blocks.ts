// The header blocks that one side sends. They pass as they came until one is left out: those that follow may refer to
// it, so they are written anew.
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

/** The greatest table that a side may use for the blocks that we read: the size at the start of a connection. */
export const tableBytesMax = 4_096;
const listBytesMax = 16 * 1024 * 1024;

export type Block = {
  readonly id: number;
  readonly endsStream: boolean;
  readonly fields: readonly { readonly name: string; readonly value: string }[];
  readonly frames: readonly Buffer[];
};

type Begun = {
  readonly id: number;
  readonly endsStream: boolean;
  readonly frames: Buffer[];
  readonly parts: Buffer[];
  bytes: number;
};

export class HeaderBlocks {
  readonly #decoder = new HpackDecoder({ tableBytesMax, listBytesMax });
  #begun: Begun | undefined;
  #isOneMissing = false;
  /** The other side wants a smaller table, and ends the connection unless the next block says that it has one. */
  isTableLowered = false;

  /** Takes HEADERS or CONTINUATION, and its part of the block. The last part gives the block. */
  read(id: number, flags: number, frame: Buffer, part: Buffer): Block | undefined {
    const endsStream = (flags & frameFlag.endStream) !== 0;
    const begun = (this.#begun ??= { id, endsStream, frames: [], parts: [], bytes: 0 });
    begun.bytes += frame.length;
    if (begun.bytes > listBytesMax) throw new TooLargeError(listBytesMax);
    begun.frames.push(frame);
    begun.parts.push(part);
    if ((flags & frameFlag.endHeaders) === 0) return undefined;
    this.#begun = undefined;
    const bytes = begun.parts.length === 1 ? part : Buffer.concat(begun.parts);
    const fields = this.#decoder.decode(bytes, 0, bytes.length);
    return { id: begun.id, endsStream: begun.endsStream, frames: begun.frames, fields };
  }

  /** The frames by which a block is passed on now. */
  pass(block: Block): readonly Buffer[] {
    return this.#isOneMissing ? this.#written(block) : block.frames;
  }

  /** The frames by which it may be passed on behind later ones, or never. */
  keepBack(block: Block): readonly Buffer[] {
    this.#isOneMissing = true;
    return this.#written(block);
  }

  /** A block of the witness's own, in one frame, in the place of one of this side. */
  own(frame: Buffer): readonly Buffer[] {
    if (!this.isTableLowered) return [frame];
    // The other side's table is empty after it, so later blocks must not refer to it.
    this.#isOneMissing = true;
    return withoutTable([frame]);
  }

  #written(block: Block): readonly Buffer[] {
    return this.isTableLowered ? withoutTable(written(block)) : written(block);
  }
}

/** The same block, which first says that its table has the size 0. (RFC 7541, 4.2 and 6.3) */
function withoutTable([first, ...more]: readonly Buffer[]): readonly Buffer[] {
  if (first === undefined) return [];
  const [flags, id] = [first.readUInt8(4), first.readUInt32BE(5)];
  const ends = (flag: number): number => flags & flag;
  return [
    buildFrame(frameType.headers, ends(frameFlag.endStream), id, Buffer.from([0x20])),
    buildFrame(
      frameType.continuation,
      ends(frameFlag.endHeaders),
      id,
      first.subarray(frameHeadBytes),
    ),
    ...more,
  ];
}

/** Frames that refer to no table. */
function written({ id, endsStream, fields }: Block): readonly Buffer[] {
  const frames = headerFrames(fields.map(({ name, value }) => [name, value] as const));
  for (const frame of frames) writeStreamId(frame, 0, id);
  const [first] = frames;
  if (first !== undefined && endsStream) first[4] = (first[4] ?? 0) | frameFlag.endStream;
  return frames;
}

export function valueOf({ fields }: Block, wanted: string): string | undefined {
  return fields.find(({ name }) => name === wanted)?.value;
}
