namespace KvStore.Transfer.Keys;

/// <summary>Thrown for a collection that a restore or an import has written only in part.</summary>
internal sealed class PartialKeyException : Exception;
