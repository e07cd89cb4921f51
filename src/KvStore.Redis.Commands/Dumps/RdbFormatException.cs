namespace KvStore.Redis.Commands.Dumps;

/// <summary>RDB data cannot be read beyond this point. The message says why, and what to do.</summary>
internal sealed class RdbFormatException(string message) : Exception(message);
