// Turns BuildKit's progress messages into text. Each is a `StatusResponse` in Protocol Buffers, which
// api/services/control/control.proto in moby/buildkit defines.

const statusFields = { vertexes: 1, logs: 3 };
const vertexFields = { name: 3, started: 5 };
const logFields = { message: 4 };

/** Returns a function that converts the messages of one build to the names of its steps and their output. */
export function createTraceDecoder(): (base64: string) => string {
  // BuildKit repeats a step whenever its state changes.
  const startedSteps = new Set<string>();
  return (base64) => {
    const status = Buffer.from(base64, 'base64');
    let text = '';
    for (const vertex of readFields(status, statusFields.vertexes)) {
      const name = readFields(vertex, vertexFields.name).join('');
      if (startedSteps.has(name) || readFields(vertex, vertexFields.started).length === 0) continue;
      startedSteps.add(name);
      text += `${name}\n`;
    }
    for (const log of readFields(status, statusFields.logs))
      text += readFields(log, logFields.message).join('');
    return text;
  };
}

/** Returns the values of a length-delimited field. The only other wire type in these messages is the varint. */
function readFields(message: Buffer, fieldNumber: number): readonly Buffer[] {
  let offset = 0;
  const readVarint = (): number => {
    let value = 0;
    for (let factor = 1; ; factor *= 128) {
      const byte = message[offset++] ?? 0;
      value += (byte % 128) * factor;
      if (byte < 128) return value;
    }
  };
  const values: Buffer[] = [];
  while (offset < message.length) {
    const [tag, length] = [readVarint(), readVarint()];
    const isLengthDelimited = tag % 8 === 2;
    if (!isLengthDelimited) continue;
    if (tag >>> 3 === fieldNumber) values.push(message.subarray(offset, offset + length));
    offset += length;
  }
  return values;
}
