using KvStore.Core.Binary;

namespace KvStore.Core.Journals;

/// <summary>Identifies a write or an upload, so that a repeated or late request is recognized.</summary>
/// <param name="Source">The random id of the plugin instance that made it.</param>
/// <param name="Number">Increases with each id of the source.</param>
internal readonly record struct UniqueId(ulong Source, ulong Number)
{
    public static UniqueId Read(ref FieldReader reader) => new(reader.Number(), reader.Number());

    public void Write(FieldBuffer fields)
    {
        fields.Number(Source);
        fields.Number(Number);
    }
}
