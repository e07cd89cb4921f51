using KvStore.Core.Identity;

namespace KvStore.Wire;

/// <summary>Why a node has answered with <see cref="ClientProtocol.BadRequest"/>.</summary>
internal enum BadRequestKind
{
    Invalid,

    /// <summary>The request is valid, and a later attempt may succeed.</summary>
    Temporary,

    WrongType,

    /// <summary>The node's ring lacks the request's bucket.</summary>
    NoBucket,

    /// <summary>The login has failed, or the account lacks a right.</summary>
    Denied,
}

/// <summary>
/// Encodes a <see cref="BadRequestKind"/> in the error's text, because the message has no field for it. Released clients compare
/// these strings, so they are part of the wire format and must not be reworded.
/// </summary>
internal static class BadRequestCodec
{
    private const string TemporaryMark = "TRYAGAIN ", WrongTypeMark = "WRONGTYPE ";
    private const string BeforeBucket = "There is no bucket '", AfterBucket = "'. Nothing was done.";

    public static string Temporary(string reason) => TemporaryMark + reason;

    public static string WrongType(string reason) => WrongTypeMark + reason;

    public static string NoBucket(BucketName bucket) => $"{BeforeBucket}{bucket}{AfterBucket}";

    public static BadRequestKind KindOf(string text) =>
        text.StartsWith(TemporaryMark, StringComparison.Ordinal) ? BadRequestKind.Temporary
        : text.StartsWith(WrongTypeMark, StringComparison.Ordinal) ? BadRequestKind.WrongType
        : text.StartsWith(BeforeBucket, StringComparison.Ordinal) && text.EndsWith(AfterBucket, StringComparison.Ordinal)
            ? BadRequestKind.NoBucket
        : DenialText.IsDenial(text) ? BadRequestKind.Denied
        : BadRequestKind.Invalid;

    public static string ReasonOf(string text) => KindOf(text) == BadRequestKind.Temporary ? text[TemporaryMark.Length..] : text;
}
