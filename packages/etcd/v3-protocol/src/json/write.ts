// Encodes messages as JSON, byte for byte like etcd's gateway: field names from the .proto files,
// 64-bit integers as strings, enums by name, and zero values omitted. A unary response has a space
// after each comma. Stream lines have none, and are HTML-safe.
import type { Failure } from '../messages/errors.js';
import type { MessageType, Sparse } from '../wire/message-type.js';
import type { Field, MessageTable } from '../wire/field.js';
import { protoNameOf } from '../wire/field.js';
import { encodeBase64 } from './base64.js';

/** How commas and strings are written. */
export type JsonStyle = { readonly comma: string; readonly quote: (text: string) => string };

export const unaryStyle: JsonStyle = { comma: ', ', quote: (text) => JSON.stringify(text) };
export const streamStyle: JsonStyle = {
  comma: ',',
  quote: (text) =>
    JSON.stringify(text).replace(
      /[<>&\u2028\u2029]/g,
      (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
    ),
};

export function writeJson<T extends object>(type: MessageType<T>, message: Sparse<T>): string {
  return formatObject(type, message, unaryStyle);
}

/** Encodes one message of a stream, including its newline. */
export function writeJsonResult<T extends object>(
  type: MessageType<T>,
  message: Sparse<T>,
): string {
  return `{"result":${formatObject(type, message, streamStyle)}}\n`;
}

/** Encodes the body of an error response. `httpStatusOf` gives its status. */
export function writeJsonFailure(failure: Failure): string {
  return formatFailure(failure, unaryStyle);
}

/** Encodes the last line of a failed stream, which may be its only line. */
export function writeJsonStreamFailure(failure: Failure): string {
  return `{"error":${formatFailure(failure, streamStyle)}}\n`;
}

function formatFailure({ code, message }: Failure, { comma, quote }: JsonStyle): string {
  return `{"code":${code}${comma}"message":${quote(message)}}`;
}

/** By gRPC status code, as in etcd 3.6, where a failed precondition (9) is 400 and not 412. */
const httpStatuses: Readonly<Record<number, readonly [status: number, text: string]>> = {
  0: [200, 'OK'],
  1: [408, 'Request Timeout'],
  3: [400, 'Bad Request'],
  4: [504, 'Gateway Timeout'],
  5: [404, 'Not Found'],
  6: [409, 'Conflict'],
  7: [403, 'Forbidden'],
  8: [429, 'Too Many Requests'],
  9: [400, 'Bad Request'],
  10: [409, 'Conflict'],
  11: [400, 'Bad Request'],
  12: [501, 'Not Implemented'],
  14: [503, 'Service Unavailable'],
  16: [401, 'Unauthorized'],
};

export function httpStatusOf(code: number): { readonly status: number; readonly text: string } {
  const [status, text] = httpStatuses[code] ?? [500, 'Internal Server Error'];
  return { status, text };
}

type JsonProperty = { readonly name: string; readonly field: Field; readonly label: string };
const jsonPropertiesCache = new WeakMap<MessageTable, readonly JsonProperty[]>();

export function jsonProperties(table: MessageTable): readonly JsonProperty[] {
  let properties = jsonPropertiesCache.get(table);
  if (properties === undefined) {
    properties = Object.entries(table.fields).map(([name, field]) => {
      return { name, field, label: `"${protoNameOf(name, field)}":` };
    });
    jsonPropertiesCache.set(table, properties);
  }
  return properties;
}

function formatObject(table: MessageTable, message: object, style: JsonStyle): string {
  const values = message as Readonly<Record<string, unknown>>;
  let json = '';
  for (const property of jsonProperties(table)) json += formatProperty(property, values, style);
  return `{${json.slice(style.comma.length)}}`;
}

/** Formats a field with a leading comma. Returns '' if the field is omitted. */
export function formatProperty(
  { name, field, label }: JsonProperty,
  values: Readonly<Record<string, unknown>>,
  style: JsonStyle,
): string {
  const { comma } = style;
  const value = values[name] ?? field.zero;
  if (field.repeated) {
    const elements = value as readonly unknown[];
    if (elements.length === 0) return '';
    const formatted = elements.map((element) => formatValue(field, element, style));
    return `${comma}${label}[${formatted.join(comma)}]`;
  }
  const isSent =
    field.target === undefined ? value !== field.zero : isSelectedByTarget(field, values);
  return isSent ? `${comma}${label}${formatValue(field, value, style)}` : '';
}

function isSelectedByTarget(field: Field, compare: Readonly<Record<string, unknown>>): boolean {
  return field.target === (compare['target'] ?? 0);
}

export function formatValue(field: Field, value: unknown, style: JsonStyle): string {
  switch (field.kind) {
    case 'int':
    case 'uint':
      return `"${formatInteger(value as number)}"`;
    case 'id':
    case 'uid':
      return `"${value as bigint}"`;
    case 'uint32':
    case 'bool':
      return String(value);
    case 'bytes':
      return `"${encodeBase64(value as string)}"`;
    case 'text':
      return style.quote(value as string);
    case 'enum': {
      const name = field.names?.[value as number];
      return name === undefined ? String(value) : `"${name}"`;
    }
    case 'message':
      return formatObject((field.message as () => MessageTable)(), value as object, style);
  }
}

/** As a JavaScript number, the largest int64 rounds up to 2^63. Go would reject that value, so it is clamped. */
function formatInteger(value: number): string {
  return value < 2 ** 63 ? String(value) : '9223372036854775807';
}
