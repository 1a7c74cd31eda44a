// Formats messages as etcdctl does with `-w json`, using the field names of the .proto files and
// plain JSON numbers. The gateway's JSON differs in that it encodes 64-bit integers and enums as
// strings.
import { protoNameOf } from '@corral/v3-protocol';
import type { Field, MessageTable, MessageType, Sparse } from '@corral/v3-protocol';

export function goJson<T extends object>(type: MessageType<T>, message: Sparse<T>): string {
  return encodeObject(type, message);
}

/**
 * Returns a message's fields as "name":value strings, so that the caller can combine them with
 * other fields in one JSON object.
 */
export function goJsonFields<T extends object>(
  type: MessageType<T>,
  message: Sparse<T> | undefined,
): readonly string[] {
  return message === undefined ? [] : encodeFields(type, message);
}

function encodeObject(table: MessageTable, message: object): string {
  return `{${encodeFields(table, message).join(',')}}`;
}

function encodeFields(table: MessageTable, message: object): readonly string[] {
  const values = message as Readonly<Record<string, unknown>>;
  return Object.entries(table.fields).flatMap(([name, field]) => {
    const value = values[name] ?? field.zero;
    if (field.repeated) {
      const elements = value as readonly unknown[];
      const list = elements.map((element) => encodeValue(field, element)).join(',');
      return elements.length === 0 ? [] : [`"${protoNameOf(name, field)}":[${list}]`];
    }
    if (value === field.zero) return [];
    if (field.oneof !== true) return [`"${protoNameOf(name, field)}":${encodeValue(field, value)}`];
    // Go wraps the selected field of a oneof in another object.
    const goName = name.slice(0, 1).toUpperCase() + name.slice(1);
    return [`"Response":{"${goName}":${encodeValue(field, value)}}`];
  });
}

function encodeValue(field: Field, value: unknown): string {
  switch (field.kind) {
    case 'bytes':
      return `"${Buffer.from(value as string, 'latin1').toString('base64')}"`;
    case 'text':
      return goJsonString(value as string);
    case 'message':
      return encodeObject((field.message as () => MessageTable)(), value as object);
    default:
      return String(value);
  }
}

/** Quotes a JSON string as Go does, and returns it as a byte string. */
export function goJsonString(text: string): string {
  const escaped = JSON.stringify(text).replace(/[<>&]/g, (character) => {
    return `\\u00${character.charCodeAt(0).toString(16)}`;
  });
  return Buffer.from(escaped).toString('latin1');
}
