import type { MessageDefinition } from './definition.ts';

/** The highest `magic` of the legacy message formats: 0 has no timestamp, and 1 has one. */
export const LEGACY_MAGIC_MAX = 1;
export const MAGIC = 2;

/**
 * The header of a record batch (`DefaultRecordBatch.java`). The descriptions follow "Message Format" in Kafka's documentation. The records
 * follow the header, compressed or not.
 */
export const recordBatch: MessageDefinition = {
  type: 'data',
  name: 'RecordBatch',
  validVersions: '2',
  flexibleVersions: 'none',
  fields: [
    { name: 'BaseOffset', type: 'int64', versions: '0+', about: 'offset of the first record' },
    { name: 'BatchLength', type: 'int32', versions: '0+', about: 'number of bytes that follow in the batch' },
    { name: 'PartitionLeaderEpoch', type: 'int32', versions: '0+', about: 'epoch of the leader that appended it, -1 from a producer' },
    { name: 'Magic', type: 'int8', versions: '0+', about: "version of the batch's format" },
    { name: 'Crc', type: 'uint32', versions: '0+', about: 'CRC-32C of all that follows' },
    { name: 'Attributes', type: 'int16', versions: '0+', about: 'compression, kind of timestamps, transaction, control batch' },
    { name: 'LastOffsetDelta', type: 'int32', versions: '0+', about: 'offset of the last record, counted from the first' },
    { name: 'BaseTimestamp', type: 'int64', versions: '0+', about: 'timestamp of the first record, ms since 1970' },
    { name: 'MaxTimestamp', type: 'int64', versions: '0+', about: 'latest timestamp in the batch' },
    { name: 'ProducerId', type: 'int64', versions: '0+', about: 'of an idempotent producer, else -1' },
    { name: 'ProducerEpoch', type: 'int16', versions: '0+', about: 'of an idempotent producer, else -1' },
    { name: 'BaseSequence', type: 'int32', versions: '0+', about: "the producer's number for the first record, else -1" },
    { name: 'RecordsCount', type: 'int32', versions: '0+', about: 'number of records' },
  ],
};

/** One record of a batch (`DefaultRecord.java`). */
export const record: MessageDefinition = {
  type: 'data',
  name: 'Record',
  validVersions: '2',
  flexibleVersions: 'none',
  varintLengths: true,
  fields: [
    { name: 'Length', type: 'varint', versions: '0+', about: 'number of bytes that follow in the record' },
    { name: 'Attributes', type: 'int8', versions: '0+', about: 'unused' },
    { name: 'TimestampDelta', type: 'varlong', versions: '0+', about: "counted from the batch's first timestamp" },
    { name: 'OffsetDelta', type: 'varint', versions: '0+', about: "counted from the batch's first offset" },
    { name: 'Key', type: 'bytes', versions: '0+', nullableVersions: '0+' },
    { name: 'Value', type: 'bytes', versions: '0+', nullableVersions: '0+' },
    {
      name: 'Headers',
      type: '[]Header',
      versions: '0+',
      fields: [
        { name: 'Key', type: 'bytes', versions: '0+' },
        { name: 'Value', type: 'bytes', versions: '0+', nullableVersions: '0+' },
      ],
    },
  ],
};

/** A legacy message (`LegacyRecord.java`), whose version is its `magic`. A compressed message wraps other messages in its value. */
export const legacyMessage: MessageDefinition = {
  type: 'data',
  name: 'Message',
  validVersions: '0-1',
  flexibleVersions: 'none',
  fields: [
    { name: 'Offset', type: 'int64', versions: '0+', about: 'offset of the message, or of the last one inside it' },
    { name: 'MessageSize', type: 'int32', versions: '0+', about: 'number of bytes that follow in the message' },
    { name: 'Crc', type: 'uint32', versions: '0+', about: 'CRC-32 of all that follows' },
    { name: 'Magic', type: 'int8', versions: '0+', about: "version of the message's format" },
    { name: 'Attributes', type: 'int8', versions: '0+', about: 'compression, kind of timestamp' },
    { name: 'Timestamp', type: 'int64', versions: '1+', about: 'ms since 1970' },
    { name: 'Key', type: 'bytes', versions: '0+', nullableVersions: '0+' },
    { name: 'Value', type: 'bytes', versions: '0+', nullableVersions: '0+' },
  ],
};
