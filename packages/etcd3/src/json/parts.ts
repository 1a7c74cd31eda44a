// Writes a large message as JSON in chunks, so that a long list of keys neither becomes one huge
// string nor blocks the event loop.
import { layoutOf } from '../wire/codec.js';
import type { MessageTable } from '../wire/field.js';
import type { MessageType, Sparse } from '../wire/message-type.js';
import { isShort } from '../wire/parts.js';
import { hasLists } from '../wire/size.js';
import { answerStyle, lineStyle, memberOf, membersOf, valueOf } from './write.js';
import type { Style } from './write.js';

const partLength = 64 * 1024;

type Parts = Generator<string, undefined, undefined>;

/**
 * Yields the output of `writeJson` in chunks of about 64 KiB. The message must not change until the
 * last chunk. Returns undefined if the message is small enough for `writeJson`.
 */
export function writeJsonInParts<T extends object>(
  type: MessageType<T>,
  message: Sparse<T>,
): Parts | undefined {
  return isShort(type, message) ? undefined : jsonInParts(type, message);
}

/** Like `writeJsonInParts`, but for `writeJsonResult`. */
export function writeJsonResultInParts<T extends object>(
  type: MessageType<T>,
  message: Sparse<T>,
): Parts | undefined {
  return isShort(type, message) ? undefined : resultInParts(type, message);
}

function* resultInParts(table: MessageTable, message: object): Parts {
  yield '{"result":';
  yield* jsonInParts(table, message, partLength, lineStyle);
  yield '}\n';
}

export function* jsonInParts(
  table: MessageTable,
  message: object,
  length = partLength,
  style = answerStyle,
): Parts {
  let part = '';
  for (const text of textsOf(table, message, style)) {
    part += text;
    if (part.length < length) continue;
    yield part;
    part = '';
  }
  if (part !== '') yield part;
}

function* textsOf(
  table: MessageTable,
  message: object,
  style: Style,
): Generator<string, void, undefined> {
  const values = message as Readonly<Record<string, unknown>>;
  // The first member is preceded by the brace, and the others by a comma.
  let opening = '{';
  for (const member of membersOf(table)) {
    const { name, field, label } = member;
    const value = values[name];
    const inner = field.message?.();
    const within = inner !== undefined && hasLists(layoutOf(inner));
    if (inner === undefined || value === undefined || !(field.repeated || within)) {
      const text = memberOf(member, values, style);
      if (text === '') continue;
      yield opening + text.slice(style.comma.length);
    } else if (field.repeated) {
      const elements = value as readonly object[];
      if (elements.length === 0) continue;
      yield `${opening}${label}[`;
      for (const [index, element] of elements.entries()) {
        if (index > 0) yield style.comma;
        if (within) yield* textsOf(inner, element, style);
        else yield valueOf(field, element, style);
      }
      yield ']';
    } else {
      yield opening + label;
      yield* textsOf(inner, value as object, style);
    }
    opening = style.comma;
  }
  yield opening === '{' ? '{}' : '}';
}
