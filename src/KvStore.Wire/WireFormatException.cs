namespace KvStore.Wire;

/// <summary>The bytes are not a valid message: they are truncated, too long, over a limit, or have an unknown number.</summary>
internal sealed class WireFormatException(string message) : Exception(message);
