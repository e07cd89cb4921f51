using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using KvStore.Core.Binary;
using KvStore.Core.Causality;
using KvStore.Core.Placement;
using KvStore.Core.Rows;
using KvStore.DynamoDb.Tables.Validation;

namespace KvStore.DynamoDb.Tables.Transactions;

/// <summary>An idempotency token, as hashes: a transaction's ClientRequestToken, or an SDK's invocation id.</summary>
/// <param name="Name">The hash of the account and the token, so that accounts do not share tokens.</param>
/// <param name="Request">The hash of the request.</param>
internal sealed record RequestToken(byte[] Name, ulong Request)
{
    private const int NameBytes = 16;

    /// <summary>Selects the partition whose <see cref="Ledger"/> has its claim.</summary>
    public Token Place => new(RowKeys.ReadNumber(Name, 0));

    /// <summary>The short form that locks carry. It is not 0.</summary>
    public ulong Tag => RowKeys.ReadNumber(Name, sizeof(ulong)) | 1;

    /// <summary>Returns the token of a validated request; null if it has none.</summary>
    public static RequestToken? Of(string account, JsonElement request) =>
        request.Text("ClientRequestToken") is { } token ? Of(account, token, HashOf(request, isSet: false)) : null;

    public static RequestToken Of(string account, string token, ulong request) =>
        new(SHA256.HashData(Encoding.UTF8.GetBytes($"{account}\0{token}"))[..NameBytes], request);

    /// <summary>Returns the token of all attempts of an SDK's call. Another request with that id has another token.</summary>
    public static RequestToken OfInvocation(string account, string id, string operation, ReadOnlySpan<byte> body) =>
        Of(account, $"{id}\0{operation}\0{StableHash.Of(body)}", request: 0);

    public static RequestToken Read(ref FieldReader reader) => new(ReadName(ref reader), reader.Number());

    public static byte[] ReadName(ref FieldReader reader)
    {
        var name = reader.Bytes().ToArray();
        reader.Require(name.Length == NameBytes);
        return name;
    }

    /// <summary>Returns a name for the write of one item, since a batch has one token for all.</summary>
    public byte[] NameFor(byte[] position) =>
        [.. Name.AsSpan(0, sizeof(ulong)), .. RowKeys.BigEndian(StableHash.Of(position, Tag))];

    public void Write(FieldBuffer fields)
    {
        fields.Bytes(Name);
        fields.Number(Request);
    }

    /// <summary>Members and the elements of sets are summed, because a client may order them differently in a repeat.</summary>
    private static ulong HashOf(JsonElement json, bool isSet)
    {
        var hash = (ulong)json.ValueKind;
        switch (json.ValueKind)
        {
            case JsonValueKind.Object:
                foreach (var member in json.EnumerateObject())
                {
                    var name = member.Utf8Name();
                    hash += StableHash.Of(name, HashOf(member.Value, name is [(byte)'S' or (byte)'N' or (byte)'B', (byte)'S']));
                }
                return hash;
            case JsonValueKind.Array:
                foreach (var element in json.EnumerateArray())
                    hash = isSet ? hash + HashOf(element, isSet: false) : Mix64.Fold(hash, HashOf(element, isSet: false));
                return hash;
            default:
                return json.ValueKind == JsonValueKind.String ? StableHash.Of(json.Utf8Text()) : hash;
        }
    }
}
