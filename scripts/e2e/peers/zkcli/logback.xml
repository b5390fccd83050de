<!-- The log of the client of 3.9 is no part of its transcript. -->
<configuration><root level="OFF"/></configuration>
