// Encodes gRPC calls as raw bytes, for clients that must use very little CPU.
const preface = 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n';
const frameTypes = { data: 0, headers: 1, settings: 4 };
const endHeadersFlag = 4;

export function frameMessage(message: Uint8Array): Buffer {
  const header = Buffer.alloc(5);
  header.writeUInt32BE(message.length, 1);
  return Buffer.concat([header, message]);
}

/** Encodes the HTTP/2 connection preface and a streaming call that sends `message` and then stays open. */
export function encodeStreamingCall(host: string, path: string, message: Uint8Array): Buffer {
  const headers = Object.entries({
    ':method': 'POST',
    ':scheme': 'http',
    ':path': path,
    ':authority': host,
    'content-type': 'application/grpc',
    te: 'trailers',
  }).flatMap(([name, value]) => [Buffer.of(0), encodeHpackString(name), encodeHpackString(value)]);
  return Buffer.concat([
    Buffer.from(preface),
    encodeFrame(frameTypes.settings, 0, 0, Buffer.alloc(0)),
    encodeFrame(frameTypes.headers, endHeadersFlag, 1, Buffer.concat(headers)),
    encodeFrame(frameTypes.data, 0, 1, frameMessage(message)),
  ]);
}

/** `text` must be at most 126 bytes long. */
function encodeHpackString(text: string): Buffer {
  return Buffer.concat([Buffer.of(text.length), Buffer.from(text)]);
}

function encodeFrame(type: number, flags: number, streamId: number, payload: Buffer): Buffer {
  const header = Buffer.alloc(9);
  header.writeUIntBE(payload.length, 0, 3);
  header.writeUInt8(type, 3);
  header.writeUInt8(flags, 4);
  header.writeUInt32BE(streamId, 5);
  return Buffer.concat([header, payload]);
}
