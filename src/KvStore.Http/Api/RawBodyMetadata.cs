namespace KvStore.Http.Api;

/// <summary>Marks a route whose request body is a value and is never parsed as parameters, whatever its content type.</summary>
internal sealed class RawBodyMetadata
{
    public static readonly RawBodyMetadata Instance = new();
}
