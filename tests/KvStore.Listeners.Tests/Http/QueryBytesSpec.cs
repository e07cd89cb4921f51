using KvStore.Http.Api;
using Microsoft.AspNetCore.Http;

namespace KvStore.Listeners.Tests.Http;

/// <summary>A key in a URL, in every way in which programs write one.</summary>
public sealed class QueryBytesSpec
{
    [Theory]
    [InlineData("?key=plain", "706C61696E")]
    [InlineData("?key=%FF%FE", "FFFE")]
    [InlineData("?key=%ff%fe&hex=", "FFFE")]
    [InlineData("?bucket=b&KEY=%C3%A9", "C3A9")]
    [InlineData("?key=é", "C3A9")]
    [InlineData("?key=a+b%20c%2Bd", "6120622063" + "2B64")]
    [InlineData("?key=a%2Fb%26c%3Dd%25%00", "612F6226633D642500")]
    [InlineData("?key=a=b", "613D62")]
    [InlineData("?key=100%", "31303025")]
    [InlineData("?key=%zz", "257A7A")]
    [InlineData("?%6Bey=x", "78")]
    [InlineData("?key=", "")]
    [InlineData("?key", "")]
    public void Every_encoding_of_a_byte_is_decoded(string query, string bytes) =>
        Assert.Equal(bytes, Convert.ToHexString(QueryBytes.Find(new QueryString(query), "key")!));

    [Theory]
    [InlineData("")]
    [InlineData("?hex=fffe")]
    [InlineData("?monkey=1")]
    public void A_missing_parameter_is_null(string query) => Assert.Null(QueryBytes.Find(new QueryString(query), "key"));
}
