namespace KvStore.Storage.Commits;

/// <summary>
/// Lets the owner of a store put a record, a mark, directly before any write, whoever makes it. Called under the store's gate.
/// </summary>
internal interface ILogMarker
{
    /// <summary>Returns whether the next write needs a mark, and if so its record.</summary>
    bool IsDue(out ReadOnlySpan<byte> key, out ReadOnlySpan<byte> value);

    /// <summary>The mark that was last due is in the log.</summary>
    void OnLogged();
}
