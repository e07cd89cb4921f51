namespace KvStore.Core.Rows;

/// <summary>One entry of a partition's sorted rows. Keys are ordered as unsigned bytes.</summary>
internal readonly record struct Row(byte[] Key, ReadOnlyMemory<byte> Value);
