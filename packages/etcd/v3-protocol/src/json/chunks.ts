// Writes a large message as JSON in chunks, so that a long list of keys neither becomes one huge
// string nor blocks the event loop.
import { getLayout } from '../wire/codec.js';
import type { MessageTable } from '../wire/field.js';
import type { MessageType, Sparse } from '../wire/message-type.js';
import { isSmallMessage } from '../wire/parts.js';
import { hasLists } from '../wire/size.js';
import { unaryStyle, streamStyle, formatProperty, jsonProperties, formatValue } from './write.js';
import type { JsonStyle } from './write.js';

const chunkLength = 64 * 1024;

type Chunks = Generator<string, undefined, undefined>;

/**
 * Yields the output of `writeJson` in chunks of about 64 KiB. The message must not change until the
 * last chunk. Returns undefined if the message is small enough for `writeJson`.
 */
export function writeJsonInParts<T extends object>(
  type: MessageType<T>,
  message: Sparse<T>,
): Chunks | undefined {
  return isSmallMessage(type, message) ? undefined : jsonChunks(type, message);
}

/**
 * Yields the output of `writeJsonResult` in chunks. Returns undefined if the message is small
 * enough to write at once.
 */
export function writeJsonResultInParts<T extends object>(
  type: MessageType<T>,
  message: Sparse<T>,
): Chunks | undefined {
  return isSmallMessage(type, message) ? undefined : resultChunks(type, message);
}

function* resultChunks(table: MessageTable, message: object): Chunks {
  yield '{"result":';
  yield* jsonChunks(table, message, chunkLength, streamStyle);
  yield '}\n';
}

export function* jsonChunks(
  table: MessageTable,
  message: object,
  length = chunkLength,
  style = unaryStyle,
): Chunks {
  let chunk = '';
  for (const text of generateFragments(table, message, style)) {
    chunk += text;
    if (chunk.length < length) continue;
    yield chunk;
    chunk = '';
  }
  if (chunk !== '') yield chunk;
}

function* generateFragments(
  table: MessageTable,
  message: object,
  style: JsonStyle,
): Generator<string, void, undefined> {
  const values = message as Readonly<Record<string, unknown>>;
  // The text to write before the next property: the opening brace at first, then a comma.
  let separator = '{';
  for (const property of jsonProperties(table)) {
    const { name, field, label } = property;
    const value = values[name];
    const nestedType = field.message?.();
    const hasNestedLists = nestedType !== undefined && hasLists(getLayout(nestedType));
    if (nestedType === undefined || value === undefined || !(field.repeated || hasNestedLists)) {
      const text = formatProperty(property, values, style);
      if (text === '') continue;
      yield separator + text.slice(style.comma.length);
    } else if (field.repeated) {
      const elements = value as readonly object[];
      if (elements.length === 0) continue;
      yield `${separator}${label}[`;
      for (const [index, element] of elements.entries()) {
        if (index > 0) yield style.comma;
        if (hasNestedLists) yield* generateFragments(nestedType, element, style);
        else yield formatValue(field, element, style);
      }
      yield ']';
    } else {
      yield separator + label;
      yield* generateFragments(nestedType, value as object, style);
    }
    separator = style.comma;
  }
  yield separator === '{' ? '{}' : '}';
}
