namespace KvStore.Backups.Continuous;

/// <summary>
/// The named objects in which backups are kept: a folder, or a prefix in an S3 bucket. Names are relative, with '/' as the
/// separator. Calls block, and are thread-safe. A failure throws <see cref="Storage.StorageException"/> in a folder, and
/// <see cref="Full.ArchiveUnavailableException"/> elsewhere.
/// <para>Invariants: (1) an object is visible whole or not at all; (2) a write is durable when it returns.</para>
/// </summary>
internal interface IArchiveStorage
{
    /// <summary>The path or URL, without a final separator.</summary>
    string Location { get; }

    /// <summary>Returns null if there is no such object.</summary>
    StoredObject? Find(string name);

    /// <summary>Describes the archive's objects lazily, in the ordinal order of their names.</summary>
    /// <param name="skipped">The names that may be omitted.</param>
    IEnumerable<StoredObject> Survey(NameRange skipped);

    /// <summary>Passes an object's bytes to <paramref name="receive"/>, in order.</summary>
    /// <returns>The object's version, or null if there is no such object.</returns>
    /// <exception cref="Full.BackupException">The object is archived.</exception>
    string? Get(string name, Action<ReadOnlySpan<byte>> receive);

    /// <returns>The new <see cref="StoredObject.Version"/>.</returns>
    string? Put(string name, byte[] bytes);

    /// <summary>Writes an object if it has the given version or, for null, if it does not exist.</summary>
    /// <returns>The new version, or null if the condition failed.</returns>
    string? PutIf(string name, byte[] bytes, string? version);

    /// <summary>Stores a synced and closed local file, which may be gone afterwards.</summary>
    /// <returns>The new <see cref="StoredObject.Version"/>.</returns>
    string? PutFile(string name, string path);

    /// <summary>Lists the objects in a folder, without the folder's name. The root is the empty string.</summary>
    IEnumerable<string> List(string folder);

    /// <summary>Deletes an object if it exists. A crash may undo this.</summary>
    void Delete(string name);
}
